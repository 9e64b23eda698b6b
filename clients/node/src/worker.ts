// The main module of the thread that renews leases.

import { type MessagePort, workerData } from "node:worker_threads";

import { catchUp } from "./clock";
import { type Order, Renewer } from "./renewer";

const port = workerData as MessagePort;
const renewer = new Renewer((loss) => port.postMessage(loss));
port.on("message", (orders: Order[]) => {
  for (const order of orders) {
    catchUp(order.sent);
    renewer.add(order);
  }
});
