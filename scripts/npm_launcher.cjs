#!/usr/bin/env node
// The script "holdfast" of the npm package, which runs the command in the package for this system.
// That package cannot declare the script itself: pnpm and Yarn link only those of direct dependencies.

const { spawn } = require("node:child_process");
const { accessSync, chmodSync, constants } = require("node:fs");
const { isatty } = require("node:tty");

const windows = process.platform === "win32";

function findCommand() {
  const name = `holdfast-${process.platform}-${process.arch}`;
  try {
    return require.resolve(`${name}/bin/holdfast${windows ? ".exe" : ""}`);
  } catch {
    console.error(`holdfast: the package ${name}, which has the command, is missing; install it, and do not omit optional dependencies`);
    process.exit(127);
  }
}

// Some installers and archives drop the mode.
function makeExecutable(command) {
  try {
    accessSync(command, constants.X_OK);
  } catch {
    chmodSync(command, 0o755);
  }
}

function runAsChild(command, args) {
  // A console sends these to the command too, which must not get them twice.
  const fromKeyboard = windows ? ["SIGINT", "SIGBREAK"] : ["SIGINT", "SIGQUIT"];
  const others = windows ? [] : ["SIGTERM", "SIGHUP", "SIGUSR1", "SIGUSR2"];
  const hasConsole = windows || [0, 1, 2].some(isatty);
  for (const signal of fromKeyboard) process.on(signal, () => hasConsole || child.kill(signal));
  for (const signal of others) process.on(signal, () => child.kill(signal));

  const child = spawn(command, args, { stdio: "inherit", argv0: "holdfast" });
  child.on("exit", (code, signal) => {
    if (!signal) process.exit(code);
    process.removeAllListeners(signal);
    process.exitCode = 1; // in case Node ignores that signal
    process.kill(process.pid, signal);
  });
}

const [command, args] = [findCommand(), process.argv.slice(2)];
makeExecutable(command);
// Node can replace itself from version 22.15 on.
if (process.execve && !windows) process.execve(command, ["holdfast", ...args], process.env);
else runAsChild(command, args);
