// Keeps a page current. It fetches the page again and changes only the nodes that differ, so
// that focus, selection and scrolling survive. Every page also works without it.
(() => {
  "use strict";

  // A wrong token must leave the address bar too, and a reload must not repeat a notice.
  const page = document.body.dataset.page;
  const address = new URL(location.href);
  const once = { login: ["token"], lock: ["done", "hold"], jobs: ["done", "name", "left"] }[page] ?? [];
  // A notice follows the state, so updates keep its parameters until it has gone or the visitor searches.
  let source = location.href;
  if (address.searchParams.has(once[0]) && !address.searchParams.has("fingerprint")) {
    for (const name of once) address.searchParams.delete(name);
    history.replaceState(null, "", address);
  }

  // A second click could reach another replica of the console, which knows nothing of the first.
  let submitted = -Infinity;
  document.addEventListener("submit", (event) => {
    if (!event.target.elements.confirmation) return;
    if (event.timeStamp - submitted < 5000) event.preventDefault();
    else submitted = event.timeStamp;
  });

  const zoneNames = new Intl.DateTimeFormat(undefined, { timeZoneName: "short" });
  const join = (separator, ...numbers) => numbers.map((n) => String(n).padStart(2, "0")).join(separator);
  const dayOf = (t) => join("-", t.getFullYear(), t.getMonth() + 1, t.getDate());

  // The server writes times in UTC, because it does not know the visitor's zone.
  function localize(root) {
    const today = dayOf(new Date());
    for (const element of root.querySelectorAll("time")) {
      const t = new Date(element.dateTime);
      if (isNaN(t)) continue;
      const zone = zoneNames.formatToParts(t).find((part) => part.type === "timeZoneName").value;
      const day = dayOf(t) === today ? "" : dayOf(t) + " ";
      element.textContent = `${day}${join(":", t.getHours(), t.getMinutes(), t.getSeconds())} ${zone}`;
    }
  }
  localize(document);

  const interval = Number(document.body.dataset.refresh);
  if (!interval) return;
  document.body.classList.add("updating");

  // Nodes with the same key are the same thing in two versions of a page.
  const keyOf = (node) => node.nodeName + " " + (node.dataset?.key ?? "");

  function inUse(node) {
    const selection = getSelection();
    return node.contains(document.activeElement) || (!selection.isCollapsed && selection.containsNode(node, true));
  }

  function update(node, fresh) {
    if (node.nodeType !== Node.ELEMENT_NODE) {
      if (node.nodeValue !== fresh.nodeValue) node.nodeValue = fresh.nodeValue;
      return;
    }
    for (const name of node.getAttributeNames()) {
      // It is the visitor who opens a <details>.
      if (!fresh.hasAttribute(name) && name !== "open") node.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    }
    updateChildren(node, fresh);
  }

  function updateChildren(parent, fresh) {
    const unused = new Map();
    for (const child of parent.childNodes) {
      if (!unused.has(keyOf(child))) unused.set(keyOf(child), []);
      unused.get(keyOf(child)).push(child);
    }
    const wanted = [...fresh.childNodes].map((child) => {
      const old = unused.get(keyOf(child))?.shift();
      if (old) update(old, child);
      return old ?? child;
    });
    for (const child of [...unused.values()].flat()) child.remove();

    let next = parent.firstChild;
    for (const child of wanted) {
      // Moving a node would drop its focus and selection, so move the others past it.
      if (child === next || (child.parentNode === parent && inUse(child))) {
        next = child.nextSibling;
      } else {
        parent.insertBefore(child, next);
      }
    }
  }

  function setOffline(offline) {
    document.body.classList.toggle("offline", offline);
    document.getElementById("offline").hidden = !offline;
  }

  let timer, latest;

  async function refresh() {
    clearTimeout(timer);
    latest?.abort();
    if (document.hidden) return;
    const request = (latest = new AbortController());
    const limit = setTimeout(() => request.abort(), 15000);
    try {
      const reply = await fetch(source ?? location.href, { signal: request.signal });
      if (reply.status === 401) return location.reload();
      const fresh = new DOMParser().parseFromString(await reply.text(), "text/html");
      if (request !== latest) return;
      if (fresh.body.dataset.page === page) {
        localize(fresh);
        for (const region of document.querySelectorAll("[data-live]")) update(region, fresh.getElementById(region.id));
        if (!document.querySelector("#done .notice")) source = null;
      }
      setOffline(fresh.body.dataset.page !== page); // such as the error page of a proxy
    } catch {
      if (request !== latest) return;
      setOffline(true);
    } finally {
      clearTimeout(limit);
    }
    schedule(interval);
  }

  function schedule(delay) {
    clearTimeout(timer);
    timer = setTimeout(refresh, delay);
  }

  schedule(interval);
  document.addEventListener("visibilitychange", refresh);

  const form = document.getElementById("search");
  if (!form) return;
  function search(delay) {
    const params = new URLSearchParams([...new FormData(form)].filter(([, value]) => value));
    history.replaceState(null, "", form.action + (params.size ? "?" + params : ""));
    latest?.abort();
    latest = source = null;
    schedule(delay);
  }
  form.addEventListener("input", () => search(250));
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    search(0);
  });
  document.addEventListener("keydown", (event) => {
    if (event.key === "/" && event.target !== form.elements.q && !event.ctrlKey && !event.metaKey) {
      event.preventDefault();
      form.elements.q.select();
    }
  });
})();
