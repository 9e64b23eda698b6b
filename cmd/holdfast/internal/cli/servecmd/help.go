package servecmd

import "github.com/holdfast-go/holdfast/cmd/holdfast/internal/help"

const serveHelp = `Serve runs a web console for a store. It shows the locks with their holders and
waiters, jobs, deadlocks, and the findings of holdfast doctor. It starts even if
the store is unreachable, which it logs, and runs until SIGINT or SIGTERM.`

const serveExamples = `  holdfast serve --demo
  holdfast serve --store redis://redis.example --allow-revoke --allow-run
  holdfast serve --public-url https://ops.example/locks/

  # Serve other machines, with a token that outlasts a restart.
  export HOLDFAST_CONSOLE_TOKEN=$(cat /etc/holdfast/token)
  holdfast serve --listen :7420 --tls-cert cert.pem --tls-key key.pem`

const serveNotes = `Exit codes:
    0  a signal stopped the server
    1  the link could not be written
   64  invalid flag, value, token or TLS file, or no TLS beyond loopback
   69  the address is in use or not available`

// Topics are the help topics that this package explains.
var Topics = []help.Topic{
	{Name: "console", Short: "Access to the web console, its demo, and its paths for programs", Text: consoleTopic},
}

const consoleTopic = `Access needs a token. Serve prints a login link with a random one to standard
output. To choose the token, set HOLDFAST_CONSOLE_TOKEN to at least 16
characters; it is never printed. Programs send it in the header
"Authorization: Bearer TOKEN".

The console is read-only unless --allow-revoke or --allow-run is given. Neither
includes the other. Each change is logged to standard error. By default only
this machine can connect. With another --listen address, use --tls-cert and
--tls-key, or --allow-plaintext behind a proxy that provides TLS.

Behind a proxy, give --public-url the address that browsers use. The proxy may
keep or strip its path, and need not pass the Host header.

With --demo, serve ignores HOLDFAST_STORE and shows example workers on a memory
store, three of them in a deadlock. Revoking is allowed, and the workers return.

Paths for programs:
  /api/v1/locks  the locks as JSON
  /metrics       metrics of the whole store, for Prometheus
  /healthz       a health check, which needs no token`
