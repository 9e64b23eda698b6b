const maxRemembered = 1000;
const shown = new Set<string>();

/** Emits a warning of the process, unless the same text was among the recent ones. */
export function warnOnce(text: string): void {
  if (shown.has(text)) return;
  if (shown.size >= maxRemembered) shown.delete(shown.values().next().value as string);
  shown.add(text);
  process.emitWarning(text, "HoldfastWarning");
}
