// Distributed locks with renewal and fencing tokens.

import { locksOn, standIns } from "./locks";
import { sourceInEnvironment } from "./source";
import type { Locks } from "./types";

export { HeldError, HoldfastError, LostError, NotDueError, StaleError, UnavailableError } from "./errors";
export { onEvent } from "./events";
export { fenceSchema } from "./fence";
export { connect } from "./locks";
export { forNest, type NestSchedule, type NestTickOptions } from "./nest";
export { fenceRedis } from "./redis";
export { testStore } from "./testing";
export type * from "./types";

// These functions use the agent in HOLDFAST_AGENT, or else the store in HOLDFAST_STORE.
const locks = locksOn(() => standIns.at(-1) ?? sourceInEnvironment());
export const withLock: Locks["withLock"] = locks.withLock;
export const withReadLock: Locks["withReadLock"] = locks.withReadLock;
export const withWriteLock: Locks["withWriteLock"] = locks.withWriteLock;
export const withSemaphore: Locks["withSemaphore"] = locks.withSemaphore;
export const withElection: Locks["withElection"] = locks.withElection;
export const withTick: Locks["withTick"] = locks.withTick;
export const withOnce: Locks["withOnce"] = locks.withOnce;
export const withAdopted: Locks["withAdopted"] = locks.withAdopted;
export const adopt: Locks["adopt"] = locks.adopt;
export const acquire: Locks["acquire"] = locks.acquire;
export const lock: Locks["lock"] = locks.lock;
export const readLock: Locks["readLock"] = locks.readLock;
export const writeLock: Locks["writeLock"] = locks.writeLock;
export const semaphore: Locks["semaphore"] = locks.semaphore;
export const election: Locks["election"] = locks.election;
export const holders: Locks["holders"] = locks.holders;
export const leader: Locks["leader"] = locks.leader;
