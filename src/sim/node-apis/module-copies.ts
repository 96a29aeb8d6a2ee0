/**
 * Gives a simulated process its own copy of a service's modules. Packages are loaded only once,
 * unless `copy` lists them.
 *
 * An ES module is copied by adding the process's tag to its URL. Node cannot unload such a copy.
 */

import Module, {
  createRequire,
  type LoadHookSync,
  type ResolveHookContext,
  type ResolveHookSync,
} from 'node:module';
import { fileURLToPath } from 'node:url';
import { isInPackage } from '../call-sites/call-site.ts';
import { packageOf } from '../call-sites/package-name.ts';
import type { Application } from '../world/application.ts';
import type { Kernel } from '../world/kernel.ts';
import { currentApplication, enterRun, type Run, runIn } from '../world/run-context.ts';
import { guardWith, type Patch, patch } from './patch.ts';

type Exports = Record<string, unknown>;

/** A module through which the first module of a graph tells `importCopy` that it is running. */
const listenersUrl = dataUrl('export default new Map()');

let preparing: Promise<Map<number, () => void>> | undefined;
const tags = new WeakMap<Application, string>();
let lastId = 0;

interface Importer {
  readonly application: Application;
  readonly kernel: Kernel;
  readonly run: Run;
}

/** Imports a module. Virtual time stands still while Node reads files, but not while they run. */
export function importCopy(url: URL, { application, kernel, run }: Importer): Promise<Exports> {
  const id = ++lastId;
  const tag = tags.get(application) ?? `lockmesh-process=${id}`;
  tags.set(application, tag);
  application.modules ??= new Map();
  const linking: Run = { ...run, isLinking: true };

  const start = async (onLinked: () => void): Promise<Exports> => {
    preparing ??= runIn(undefined, prepare);
    const listeners = await preparing;
    if ((await formatOf(url)).startsWith('commonjs')) {
      onLinked();
      const require = createRequire(url);
      const exported: unknown = require(fileURLToPath(url));
      return { default: exported, ...Object(exported) };
    }
    if (application.copiedPackages.size > 0) {
      throw new TypeError(
        `Cannot load ${url.href}: the "copy" option requires a CommonJS service, but this is an ` +
          'ES module. Compile it to CommonJS, or create an instance of the package in your service',
      );
    }
    // Node links the whole graph before it runs the first import.
    listeners.set(id, onLinked);
    const first = `import all from ${JSON.stringify(listenersUrl)}; all.get(${id})();`;
    const entry = `import ${JSON.stringify(dataUrl(`${first} all.delete(${id});`))};
      export * as copy from ${JSON.stringify(url.href)};`;
    return (await import(`${dataUrl(entry)}//${tag}`)).copy;
  };

  return new Promise((resolve, reject) => {
    kernel.waitFor((done) => {
      const onLinked = (): void => {
        // Loader hooks run in this context, and may leave work behind, as tsx does when it
        // writes its cache. That work must stay outside the run.
        enterRun(run);
        done();
      };
      void runIn(linking, () => start(onLinked))
        .then(resolve, reject)
        .then(done);
    });
  });
}

/** Registers the hook. It stays, but changes only the imports of simulated processes. */
async function prepare(): Promise<Map<number, () => void>> {
  Module.registerHooks({ resolve: resolveCopy });
  return (await import(listenersUrl)).default;
}

/** Passes the importer's tag on to the service's files. */
const resolveCopy: ResolveHookSync = (specifier, context, next) => {
  const tag = /lockmesh-process=\d+$/.exec(context.parentURL ?? '')?.[0] ?? callerTagOf(context);
  const found = next(specifier, context);
  if (!tag || /^lockmesh(\/|$)/.test(specifier)) return found;
  const { url } = found;
  if (!url.startsWith('file:') || url.includes('/node_modules/') || url.endsWith(tag)) return found;
  return { ...found, url: `${url}${url.includes('?') ? '&' : '?'}${tag}` };
};

/** A service's file is copied even if a package imports it, as `@fastify/autoload` does. */
function callerTagOf({ conditions, parentURL }: ResolveHookContext): string | undefined {
  const application = currentApplication();
  if (!application || !parentURL?.includes('/node_modules/')) return undefined;
  return [...conditions].includes('import') ? tags.get(application) : undefined;
}

/** Replaces a module with one that exports its format, so that the module does not run. */
const loadFormat: LoadHookSync = (url, context, next) => {
  const loaded = next(url, context);
  if (!url.endsWith('?lockmesh-format')) return loaded;
  return { format: 'module', source: `export default ${JSON.stringify(loaded.format)}` };
};

const formats = new Map<string, string>();

async function formatOf(url: URL): Promise<string> {
  const known = formats.get(url.href);
  if (known !== undefined) return known;
  // Remove the hook afterward, because a `load` hook can change how CommonJS files are imported.
  const hook = Module.registerHooks({ load: loadFormat });
  try {
    const { default: format } = await import(new URL('?lockmesh-format', url).href);
    formats.set(url.href, format);
    return format;
  } finally {
    hook.deregister();
  }
}

function dataUrl(source: string): string {
  return `data:text/javascript,${encodeURIComponent(source)}`;
}

/** Guards `require`, so that a copied CommonJS module requires copies too. */
export function patchRequire(): Patch {
  const guard = guardWith(Module.prototype.require, {
    apply: (target, parent: NodeJS.Module, args) => {
      const application = currentApplication();
      const load = (): unknown => Reflect.apply(target, parent, args);
      if (application?.modules === undefined) return load();
      const [id] = args;
      if (!Module.isBuiltin(id) && !/^lockmesh(\/|$)/.test(id) && parent.filename) {
        const file = createRequire(parent.filename).resolve(id);
        if (isCopied(application, file)) return requireCopy(application, file, load);
      }
      // Only the first run loads a package, so its top level must not affect that run.
      return runIn(undefined, load);
    },
  });
  return patch(Module.prototype, 'require', guard);
}

/** A service's file is copied even if a package requires it, as TypeORM does with its entities. */
function isCopied({ copiedPackages }: Application, file: string): boolean {
  // A native addon cannot be loaded twice.
  if (file.endsWith('.node')) return false;
  const name = packageOf(file);
  return name === undefined ? !isInPackage(file) : copiedPackages.has(name);
}

function requireCopy({ modules }: Application, file: string, load: () => unknown): unknown {
  const known = modules?.get(file);
  // In a cycle, Node's cache has this process's unfinished module.
  if (known !== undefined) return known === 'loading' ? load() : known.exports;
  const { cache } = createRequire(file);
  const shared = cache[file];
  delete cache[file];
  modules?.set(file, 'loading');
  try {
    return load();
  } finally {
    const copy = cache[file];
    if (copy) modules?.set(file, copy);
    else modules?.delete(file);
    if (shared) cache[file] = shared;
    else delete cache[file];
  }
}
