// The messages of the agent's API. All requests are safe to repeat, and all times are in seconds.

import type { Instant } from "./clock";
import { HeldError, HoldfastError, LostError, NotDueError, UnavailableError } from "./errors";
import type { Holder } from "./types";

export const longestWait = 25; // The agent answers a waiting request after at most 20 s.
export const patience = 3; // for how long a request without a reply is repeated
export const retryDelay = 0.05;

export type Kind = "mutex" | "read" | "write" | "permit" | "election" | "once";

export interface Spec extends Record<string, unknown> {
  name: string;
  kind: Kind;
  ttl?: number;
  wait?: number;
  limit?: number;
  permits?: number;
  /** This is not sent. The lease keeps that time, with any agent. */
  progress_timeout?: number;
}

export interface Grant {
  token: string;
  valid: number;
  tick?: string;
  attempt?: number;
  final?: boolean;
  detachable?: boolean;
  /** For an adoption. */
  name?: string;
}

/** The body of a release. Its outcome matters only for a run. */
export interface Report {
  outcome: "succeeded" | "failed" | "interrupted" | "not_started";
  details?: string;
  no_progress?: boolean;
}

export interface Problem {
  code: string;
  error: string;
  holder?: Holder;
}

export interface Reply<T = object> {
  status: number;
  body?: Partial<T & Problem> & { warnings?: string[] };
  /** When the request was sent. */
  sent: Instant;
}

/** A request for one lease, as a batch has it. */
export interface Operation {
  op: "acquire" | "adopt" | "release" | "detach";
  id: string;
  body: object;
  within?: string[];
}

export interface Limits {
  /** How long to wait for each reply. */
  timeout: number;
  signal?: AbortSignal;
  /** Sends the request only once, and accepts the status 202. */
  once?: boolean;
  /** Waits for the confirmation of a release for as long as the agent answers. */
  patient?: boolean;
}

/** Returns the error that a reply reports, if it reports one. */
export function errorOf({ status, body }: Reply): HoldfastError | undefined {
  if (!body?.error || !body.code) return undefined;
  const byCode = { held: HeldError, not_due: NotDueError }[body.code] ?? HoldfastError;
  const error = new ({ 410: LostError, 503: UnavailableError }[status] ?? byCode)(body.error, body.code);
  if (error instanceof HeldError && body.holder) error.holder = body.holder;
  return error;
}

export function unconfirmedError(): UnavailableError {
  return new UnavailableError("the store has not confirmed the end of the lease yet; the agent keeps trying", "unavailable");
}

export function hasCode(error: unknown, ...codes: string[]): boolean {
  return error instanceof HoldfastError && codes.includes(error.code);
}
