// Finds the lock "busy" held in the given store, and prints a token for another one.

import * as holdfast from "holdfast";

const locks = holdfast.connect(process.argv[2]);
const error = await locks.withLock("busy", () => "a second holder", { waitMs: 0 }).catch((e) => e);
if (!(error instanceof holdfast.HeldError)) throw error;
await locks.withLock("free", (lease) => console.log(String(lease.token)));
