package connect

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "stores", Short: "Choosing the store that keeps the locks", Text: storesTopic},
}

const storesTopic = `A lock excludes only the processes that use the same store. Select the store
with --store URL, or set the URL in HOLDFAST_STORE. To lock across machines, use
a redis://, postgres://, mysql://, mongodb://, zookeeper:// or etcd:// URL,
kubernetes://NAMESPACE or s3://BUCKET/PREFIX. The manual lists each store's
parameters in docs/stores, which packages install in /usr/share/doc/holdfast.

The default store, sqlite:, is local to this user and machine. In a
container it prints a warning, unless you select it. You must select a store for
cron, elect, agent and run --schedule. So you must for any command if another
store seems to be meant: if HOLDFAST_STORE is empty, if a variable such as
HOLDFAST_URL is set, or inside a run or an agent that uses another store.

--wait also waits for a store that is unreachable or full. Without it, run fails
immediately if the store is in that state at the start.

Examples:
  # Lock across machines.
  holdfast run --store redis://redis.example import -- ./import

  # In a pod, lock with a Lease in the namespace of that pod.
  holdfast run --store kubernetes:// import -- ./import

  # Share a lock among all users of this machine, or choose its directory.
  holdfast run --system disk -- fsck /dev/sdb1
  holdfast run --store sqlite:/srv/app/locks import -- ./import`
