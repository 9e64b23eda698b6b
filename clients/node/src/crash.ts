// Why an agent has ended before it was ready.

const word = /[\p{L}\p{N}]+/gu;
const maxReason = 200;

/** Returns the first line of an agent's standard error, without any word that may be a secret of the store's URL. */
export function reasonIn(errorOutput: string, store: string): string {
  const [line] = errorOutput.trim().split(/\r?\n/);
  const address = store.replace(/^[a-z\d+]+:\/\//i, "");
  const decoded = address.replace(/(%[\da-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll("%", ""), "hex").toString());
  const secrets = new Set(`${address} ${decoded} ${JSON.stringify(address)}`.match(word));
  return line.replace(word, (each) => (secrets.has(each) ? "***" : each)).slice(0, maxReason);
}
