// Package k8sstore keeps locks in the Leases of a Kubernetes namespace. Importing it registers
// the URL
//
//	kubernetes://[NAMESPACE][?PARAMETERS]
//
// and its short form k8s://. The parameters are kubeconfig, context, server, expiry and timeout.
// In a pod none is needed, and the namespace defaults to the pod's. See docs/stores/kubernetes.md.
//
// A name that is a valid Lease name means the same lock as in the leader election of client-go,
// which this package does not import.
//
// # Connections and credentials
//
// Connections go through the kubeconfig's proxy-url, or else through HTTPS_PROXY unless NO_PROXY
// has the host.
//
// Only kubectl renews the token of the oidc provider.
//
// If your plugin gives no expirationTimestamp, or repeats a token until the token has expired, use
// a TTL of at least twice the plugin's run time. A plugin's network error or failing provider
// counts as an outage, so the command retries for as long as --wait allows.
//
// # Permissions
//
// With [ManifestOptions].Locks, "holdfast cron" needs the names GROUP/NAME and
// holdfast:job:GROUP/NAME for each job, and holdfast:group:GROUP once. Without the holdfast:job:
// name, a paused job still runs. Without the holdfast:group: name, the replicas are not listed.
// "holdfast jobs --run" also needs holdfast:run:GROUP/NAME and holdfast:inbox:GROUP.
//
// A client-go elector's Role for one Lease is enough for a lock. If a chart creates that Lease, get
// and update on its name suffice. An election, job or latch also needs a second Lease, which --lock
// includes.
//
// # Limits
//
// A starting API server answers forbidden until it has loaded its roles. Holders retry, but a
// command that has started during the restart can exit with 77, even with --wait.
//
// Service accounts outside kube-system have the priority level workload-low. Holdfast retries a
// throttled request, but throttling that lasts can cost a lease. A FlowSchema with
// "matchingPrecedence: 1000" can move the account's Lease requests to the level leader-election.
//
// The test locks of "doctor" and "init" leave Leases too.
//
// # Names of Leases
//
// A lock whose name is a valid Lease name has the Lease of that name. Such a name has up to 253
// lower-case letters, digits, and inner hyphens or dots. Any other lock, such as Orders/42, or one
// that starts like the following names, has a Lease such as holdfast.locks.orders-42-HASH. The
// state of an election, a job or a latch is in holdfast.values.NAME-HASH.
//
// Of several readers or permits, "kubectl get lease" shows the oldest as the holder.
package k8sstore
