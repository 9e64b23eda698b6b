// Starts the agents of worker threads through one further child of the process, which reaps them.
//
// Node reaps a child only in the thread that has started it, so each worker would leave a zombie. The main thread
// may never load this module, so the workers find the reaper by its socket.

import { once } from "node:events";
import { accessSync, constants, lstatSync, mkdirSync, rmSync, statSync } from "node:fs";
import { createConnection, type Socket } from "node:net";
import { createInterface } from "node:readline";

import { attempt } from "./attempt";
import { timeLimit } from "./clock";
import { spawnAgent, startLimit, type Started } from "./spawn";

/** Returns undefined after any failure. The caller then starts the agent itself, and so learns the cause. */
export async function spawnThroughReaper(command: string, cwd: string, order: object): Promise<Started | undefined> {
  const socket = await connectToReaper(command, cwd).catch(() => undefined);
  if (!socket) return undefined;
  const exited = new Promise<void>((resolve) => socket.on("error", () => {}).on("close", () => resolve()));
  const lines = createInterface(socket)[Symbol.asyncIterator]();
  const ask = (message: object): Promise<string | undefined> => {
    socket.write(`${JSON.stringify(message)}\n`);
    return Promise.race([lines.next(), exited]).then((line) => line?.value, () => undefined);
  };
  let pid = 0;
  const kill = (): void => {
    if (pid > 0 && !socket.destroyed) attempt(() => process.kill(pid, "SIGKILL"));
    socket.destroy();
  };
  const stopTimer = timeLimit(startLimit, kill);
  const env = Object.entries(process.env).map(([name, value]) => `${name}=${value}`);
  pid = Number(await ask({ command, dir: cwd, env }));
  const answer = await ask(order);
  stopTimer();
  return answer === undefined ? undefined : { answer, exited, kill, dismiss: () => void socket.end() };
}

async function connectToReaper(command: string, cwd: string): Promise<Socket | undefined> {
  // A container's /tmp may be read-only. TMPDIR would not do, because each worker can have its own.
  const path = attempt(() => socketIn("/tmp")) ?? attempt(() => socketIn("/dev/shm"));
  if (!path) return undefined;
  try {
    return await connect(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ECONNREFUSED") rmSync(path, { force: true }); // Its reaper was killed.
    // If several workers get here at once, all but one reaper exit.
    await spawnAgent(command, "--reaper", cwd, { socket: path, pid: process.pid }).then((reaper) => reaper.dismiss(), () => {});
    return connect(path);
  }
}

async function connect(path: string): Promise<Socket> {
  const socket = createConnection(path);
  await once(socket, "connect");
  return socket.unref();
}

/** Whoever listens there gets the store's URL, so no other user may have access to the folder. */
function socketIn(parent: string): string | undefined {
  const user = process.geteuid?.();
  if (user === undefined) return undefined; // Windows has no zombies.
  const folder = `${parent}/holdfast-agents-${user}`;
  mkdirSync(folder, { mode: 0o700, recursive: true });
  accessSync(folder, constants.W_OK);
  const { uid, mode } = lstatSync(folder);
  if (uid !== user || mode !== 0o40700) return undefined;
  const namespace = attempt(() => statSync("/proc/self/ns/pid").ino) ?? 0; // Containers may share a folder and a process ID.
  return `${folder}/${namespace}-${process.pid}`;
}
