/** Mutants of rule 13.22 and of a pod's identity that only the model checker runs, by scope. */

import { type Mutant, parseMutant } from '../../mutation/mutants.ts';

const textsByScope = {
  'k8s-reused-ip': `
token-is-ignored: check model-checker, rules 13.18
A pod ignores the name in its token, and takes a dead pod's entry for its own.
@ src/protocol/discovery/own-pod.ts
- own.podName !== undefined || named !== undefined
+ named !== undefined`,

  'k8s-reused-ip-late': `
dead-pod-is-kept: check model-checker, rules 13.18
A pod that is not listed yet counts a dead pod's entry with its address as its own listing.
@ src/protocol/discovery/own-pod.ts
- !isIdentified || pod === named || !isHere(pod)
+ true`,

  'k8s-removed-label': `
every-list-is-safe: check model-checker, rules 13.22
A list that shows only other pods counts like an empty list.
@ src/protocol/discovery/pod-listing.ts
- listed.length === 0
+ listed.length >= 0`,

  'k8s-short-lease': `
lookups-ignore-the-lease: check model-checker, rules 13.22
A voter lists the pods only every 2 s, even if its lease is no longer than that.
@ src/protocol/discovery/platform.ts
- Math.ceil(leaseMs / 2)
+ leaseMs`,

  'k8s-firewall': `
deadline-follows-the-response: check model-checker, rules 13.22
The safe moment is the arrival of a list, and not the start of its lookup.
@ src/protocol/discovery/pod-listing.ts
- Math.max(this.#safeAt, askedAt)
+ Math.max(this.#safeAt, own.now)

voter-is-safe-with-a-quorum: check model-checker, rules 13.22
An unlisted voter's own quorum postpones its deadline.
@ src/protocol/discovery/pod-listing.ts
- own.hasQuorum && !isVoter
+ own.hasQuorum`,

  'k8s-unlabeled-member': `
pod-deadline-is-late: check model-checker, rules 13.22
An unlisted pod resigns 1 s after its deadline.
@ src/protocol/discovery/pod-listing.ts
- lastAt = this.#safeAt
+ lastAt = 1_000 + this.#safeAt`,

  'k8s-job': `
voters-list-slowly: check model-checker, rules 13.22
A voter lists the pods every 5 s.
@ src/protocol/discovery/platform.ts
- Math.min(awaitsList ? pollMs : voterLookUpMs, Math.ceil(leaseMs / 2))
+ awaitsList ? pollMs : slowPollMs + 0 * leaseMs * voterLookUpMs

new-address-is-no-doubt: check model-checker, rules 13.22
An address that has no result yet counts as harmless until its query is slow.
@ src/protocol/discovery/listing.ts
- result === null || result.kind === 'silent'
+ result?.kind === 'silent'`,

  'k8s-sidecar': `
stopped-pod-counts-as-listed: check model-checker, rules 13.19 13.22
A voter keeps its vote although its pod is reported as stopped.
@ src/protocol/discovery/discovery-inputs.ts
- listed: list,
+ listed: answer.list,`,

  'dns-never-listed': `
name-deadline-is-late: check model-checker, rules 13.22
A voter that was never listed resigns just after its deadline.
@ src/protocol/discovery/name-listing.ts
- this.#safeAt + this.#delayMs
+ this.#safeAt + this.#delayMs + 1`,

  'dns-long-delay': `
delay-is-not-reported: check model-checker, rules 13.22
A listed instance omits its delay from its notes.
@ src/protocol/discovery/name-listing.ts
- this.#serviceDelay.reportedMs
+ undefined

listing-is-not-reported: check model-checker, rules 13.22
A listed instance reports that it is unlisted, so its delay does not count.
@ src/protocol/discovery/name-listing.ts
- isListed: this.#isListed,
+ isListed: false,`,

  'dns-voter-omits': `
voter-confirms-any-peer: check model-checker, rules 13.22
A voter tells every linked peer that it is listed.
@ src/protocol/discovery/discovery.ts
- return state.contacts.list.includes(address);
+ return true;`,
};

export const listingMutants: readonly { readonly scope: string; readonly mutant: Mutant }[] =
  Object.entries(textsByScope).flatMap(([scope, texts]) => {
    const paragraphs = texts.trim().split('\n\n');
    return paragraphs.map((text) => ({ scope, mutant: parseMutant(text) }));
  });
