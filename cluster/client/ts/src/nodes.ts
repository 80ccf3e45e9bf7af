// Which node gets a request:
//
// - Reads go round the nodes that are in use. All else goes to the first of them.
// - A node that fails is left. It is in use again once it answers /readyz, which is asked in the background, so no caller waits for that.
// - A node is silent if it lets a request wait, and /healthz as well. One that answers /healthz is only slow.
//
// The clients for Go and Python have the same rules and times.

import type { TemporaryError } from "./errors.js";
import { causeOf, isUnreachable, type Send } from "./servers.js";
import { afterListening } from "./timers.js";

/** While a request waits. */
export const probeEveryMs = 3000;
const probeWithinMs = 3000;
/** An answer to any request makes a probe needless for so long. */
export const heardForMs = 1000;
const avoidForMs = 5000;

/** One address, and what is known of it. Times are those of performance.now. */
export class Node {
  /** Undefined while it is in use. */
  left: number | undefined;
  /** When it was last asked. */
  silent = false;
  /** When a node that was left is asked whether it is ready. */
  #checkAt = 0;
  #checking = false;
  /** Its last answer of any kind. */
  #heard = -Infinity;
  #probing: Promise<unknown> | undefined;

  constructor(
    readonly url: string,
    private readonly send: Send,
    /** There is no other to go to. */
    readonly alone: boolean,
  ) {}

  hear(): void {
    this.#heard = performance.now();
  }

  /** Avoids the node after a failure, unless it is only slow or has asked for a slower pace. */
  leave(failure: TemporaryError): void {
    if (failure.slow || failure.error.status === 429) return;
    this.left = performance.now();
    this.silent = failure.silent;
    this.#checkAt = this.left + avoidForMs;
  }

  /** Avoids a node that a caller has stopped waiting for. It is checked at once, so a healthy one is back within a round trip. */
  doubt(): void {
    this.left = performance.now();
    void this.#check();
  }

  /** Takes a node back that has carried out a request. */
  use(): void {
    this.left = undefined;
    this.silent = false;
  }

  checkIfDue(): void {
    if (this.left !== undefined && performance.now() >= this.#checkAt) void this.#check();
  }

  /**
   * Says whether a node that has let a request wait since some time lets /healthz wait too.
   * Requests share a probe, because a server delays its answers to an address that sends many.
   */
  async isSilent(since: number): Promise<boolean> {
    since = Math.max(since, performance.now() - heardForMs);
    if (this.#heard > since) return false;
    this.#probing ??= this.#ask("/healthz").finally(() => (this.#probing = undefined));
    await this.#probing;
    return this.silent && this.#heard <= since;
  }

  async #check(): Promise<void> {
    if (this.#checking || this.alone) return;
    this.#checking = true;
    const ready = await this.#ask("/readyz");
    this.#checking = false;
    this.#checkAt = performance.now() + avoidForMs;
    if (ready) this.left = undefined;
  }

  /** Sends a probe, and says whether it has succeeded. A node that refuses it is not silent: it may be finishing its requests. */
  async #ask(path: string): Promise<boolean> {
    const controller = new AbortController();
    const stop = afterListening(probeWithinMs, () => {
      controller.abort();
    });
    try {
      const response = await this.send(this.url + path, { method: "GET", headers: {}, body: undefined, signal: controller.signal });
      this.hear();
      await response.arrayBuffer(); // so that the connection is kept
      this.silent = false;
      return response.status < 500; // a proxy that does not pass the path on must not keep its node out for good
    } catch (error) {
      this.silent = controller.signal.aborted || isUnreachable(causeOf(error));
      return false;
    } finally {
      stop();
    }
  }
}

export class Nodes {
  readonly all: Node[];
  /** Those that have not had their read of this round. */
  #round: Node[];

  constructor(urls: string[], send: Send) {
    this.all = urls.map((url) => new Node(url, send, urls.length === 1));
    this.#round = [...this.all];
  }

  /** Returns the node for an attempt. */
  pick(spread: boolean): Node {
    for (const node of this.all) node.checkIfDue();
    const first = this.all.find((node) => node.left === undefined);
    if (!first) return this.all.reduce(morePromising);
    return spread ? this.#nextOfRound() : first;
  }

  /** Rounds are shuffled: in a fixed order, a program that repeats three statements would send its expensive one to the same node each time. */
  #nextOfRound(): Node {
    for (;;) {
      const node = this.#round.shift();
      if (!node) this.#round = shuffled(this.all);
      else if (node.left === undefined) return node;
    }
  }
}

/** Chooses between nodes that were left. Silent ones come last, because they take seconds to fail again. */
function morePromising(a: Node, b: Node): Node {
  if (a.silent !== b.silent) return a.silent ? b : a;
  return (a.left ?? 0) <= (b.left ?? 0) ? a : b;
}

function shuffled(nodes: Node[]): Node[] {
  const result: Node[] = [];
  for (const node of nodes) result.splice(Math.floor(Math.random() * (result.length + 1)), 0, node);
  return result;
}
