// Hands leases to a worker thread, so that a busy program keeps them.

import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from "node:worker_threads";

import { awaitShared } from "./abort";
import { fineTime, type Instant } from "./clock";
import type { Address } from "./connections";
import { Deadline } from "./deadline";
import type { Grant, Spec } from "./protocol";
import { type Loss, type Order, Renewer } from "./renewer";
import { type Notice, Slab } from "./slab";
import { warnOnce } from "./warnings";

declare const WORKER_SOURCE: string; // build.mjs makes it from worker.ts.

const leases = new Map<string, { order: Order; inWorker: boolean; onLoss: (loss: Loss) => void }>();
const onEventLoop = new Renewer(deliver);
let thread: { worker: Worker; port: MessagePort } | undefined; // set while the worker runs
let slabs = new WeakMap<Address, { slab: Slab; collectAt: number }>(); // the latest for each agent
let nextStart = 0; // the uptime before which a failed worker is not started again

function deliver(loss: Loss): void {
  leases.get(loss.id)?.onLoss(loss);
}

/** Starts the worker unless it is running. If that fails, leases are renewed on the event loop. */
export function startWorker(): void {
  if (thread || process.uptime() < nextStart) return;
  const { port1: port, port2 } = new MessageChannel();
  port.on("message", deliver).unref();
  try {
    // The modules that the program preloads have no business in this thread.
    const env = { ...process.env, NODE_OPTIONS: "" };
    const worker = new Worker(WORKER_SOURCE, { eval: true, execArgv: [], env, workerData: port2, transferList: [port2] });
    let cause: unknown = "it has exited";
    worker.on("error", (error) => (cause = error));
    worker.on("exit", () => {
      if (thread?.worker === worker) replaceWorker(cause);
      port.close();
    });
    worker.unref();
    thread = { worker, port };
    slabs = new WeakMap(); // The last worker may have left some uncollected.
  } catch (error) {
    replaceWorker(error);
    port.close();
  }
}

/** Ends the worker unless a lease needs it. A test runner loads this module again for each file. */
export async function stopIdleWorker(): Promise<void> {
  if (!thread || leases.size > 0) return;
  const { worker } = thread;
  thread = undefined;
  await awaitShared(worker.terminate());
}

function replaceWorker(cause: unknown): void {
  warnOnce(`the thread that renews leases has failed (${String(cause)}); do not block the event loop while you hold a lock`);
  collectLosses();
  thread = undefined;
  nextStart = process.uptime() + 10;
  for (const lease of leases.values()) {
    if (lease.inWorker) onEventLoop.add(lease.order);
    lease.inWorker = false;
  }
}

/** A leader that hangs must make way for another. Without a progress timeout, only its event loop shows that. */
export function renewsOnEventLoop(spec: Spec): boolean {
  return spec.kind === "election" && spec.progress_timeout === undefined;
}

type Granted = { id: string; address: Address; grant: Grant; sent: Instant };

/** Returns the deadline of a lease, and renews it until that ends. With needsEventLoop, a blocked program loses it. */
export function startRenewal(granted: Granted, needsEventLoop: boolean, onLoss: (loss: Loss) => void): Deadline {
  const { id, address, grant, sent } = granted;
  if (!needsEventLoop) startWorker();
  const port = needsEventLoop ? undefined : thread?.port;
  const deadline = port ? passToWorker(port, granted) : new Deadline().extend(grant, sent);
  const order = { id, token: grant.token, address, valid: grant.valid, sent: sent.fine, deadline };
  leases.set(id, { order, inWorker: port !== undefined, onLoss });
  if (!port) onEventLoop.add(order);
  return deadline;
}

// The notice leaves before any code gets the lease, because that code may block the event loop.
function passToWorker(port: MessagePort, { id, address, grant, sent }: Granted): Deadline {
  const delay = Math.min(grant.valid / 30, 0.1); // The first renewal is due at least ten times as late.
  const collectAt = fineTime() + delay;
  const latest = slabs.get(address);
  const joined = latest && latest.collectAt <= collectAt && latest.slab.add(id, grant, sent);
  if (joined) return joined;
  const slab = new Slab();
  const deadline = slab.add(id, grant, sent) as Deadline; // The worker does not know this slab yet.
  slabs.set(address, { slab, collectAt });
  port.postMessage({ address, memory: slab.memory, delay } satisfies Notice);
  return deadline;
}

/** Forgets a lease whose deadline has ended. */
export function forgetRenewal(id: string): void {
  leases.delete(id);
}

/** Delivers the losses that the worker has reported, without waiting for the event loop. */
export function collectLosses(): void {
  for (let received; thread && (received = receiveMessageOnPort(thread.port)); ) deliver(received.message as Loss);
}
