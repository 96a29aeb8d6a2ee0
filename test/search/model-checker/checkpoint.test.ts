import { expect, test } from 'vitest';
import { Checkpoints } from './checkpoint.ts';

function createGraph() {
  const shared = { count: 1 };
  const graph = {
    list: [shared, 2],
    map: new Map([
      ['a', shared],
      ['b', { count: 2 }],
    ]),
    set: new Set([1, 2]),
    optional: { first: 1, second: 2 },
    self: null,
  };
  graph.self = graph;
  return graph;
}

test.each([
  ['a changed field', (graph) => graph.list[0].count++],
  ['an added field', (graph) => Object.assign(graph.optional, { third: 3 })],
  ['a deleted field', (graph) => delete graph.optional.first],
  ['a longer array', (graph) => graph.list.push(3)],
  ['a shorter array', (graph) => graph.list.shift()],
  ['a reordered map', (graph) => graph.map.delete('a') && graph.map.set('a', graph.list[0])],
  ['a cleared set', (graph) => graph.set.clear()],
  ['a replaced object', (graph) => Object.assign(graph, { optional: {} })],
])('a checkpoint undoes and redoes %s', (_, change) => {
  const graph = createGraph();
  const checkpoints = new Checkpoints(graph);
  const before = checkpoints.save();
  change(graph);
  const after = checkpoints.save();

  checkpoints.rewind(before);
  expect(graph).toStrictEqual(createGraph());
  expect([...graph.map.keys()]).toEqual(['a', 'b']);
  expect(Object.keys(graph.optional)).toEqual(['first', 'second']);

  checkpoints.rewind(after);
  const changed = createGraph();
  change(changed);
  expect(graph).toStrictEqual(changed);
  expect([...graph.map.keys()]).toEqual([...changed.map.keys()]);
});

test('a rewound object keeps its identity, so a closure over it stays valid', () => {
  const graph = createGraph();
  const [shared] = graph.list;
  const checkpoints = new Checkpoints(graph);
  const checkpoint = checkpoints.save();
  shared.count = 5;
  graph.list.length = 0;
  graph.map.clear();
  checkpoints.rewind(checkpoint);
  expect(graph.list[0]).toBe(shared);
  expect(graph.map.get('a')).toBe(shared);
  expect(shared.count).toBe(1);
});
