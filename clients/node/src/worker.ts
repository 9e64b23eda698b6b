// The main module of the thread that renews leases.

import { type MessagePort, workerData } from "node:worker_threads";

import { after, catchUp } from "./clock";
import { Renewer } from "./renewer";
import { type Notice, Slab } from "./slab";

const port = workerData as MessagePort;
const renewer = new Renewer((loss) => port.postMessage(loss));
port.on("message", ({ address, memory, delay }: Notice) => {
  after(delay, () => {
    for (const order of new Slab(memory).collect(address)) {
      catchUp(order.sent);
      renewer.add(order);
    }
  });
});
