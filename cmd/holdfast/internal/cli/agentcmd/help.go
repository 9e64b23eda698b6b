package agentcmd

const agentHelp = `Agent keeps locks for programs in Python, Node and other languages, and serves
them over HTTP. It runs COMMAND with HOLDFAST_AGENT and HOLDFAST_AGENT_TOKEN
set, forwards signals to it, and serves until it has exited. It needs a store,
which can be sqlite: if there is only this machine.`

const agentExamples = `  holdfast agent --store sqlite: -- python3 app.py
  holdfast agent --store redis://redis.example -- gunicorn app:app

  export HOLDFAST_AGENT_TOKEN=$(cat /etc/holdfast/agent-token)
  holdfast agent --store redis://redis.example --listen 127.0.0.1:7421`

const agentNotes = `The command also starts if the store is unreachable. Until the store replies,
calls fail as unavailable, after their wait if they have one. A "holdfast run"
that the command starts does not use the agent, so it needs the same store.

After the command's exit, its remaining processes keep their leases, and get new
locks for another 30s. The agent exits once they are gone. In an outage, it
first waits up to two TTLs to record the outcomes of scheduled jobs; a further
signal ends that wait. On Linux and Windows, it then releases the leases that
Python or Node clients in those processes have left. Other leases expire, such
as those of curl or of a program under "docker run".

If the agent is killed, so is the command. On SQLite, a process named
lock-watchdog keeps the locks until the command's processes are gone, so do not
kill that process.

With --listen, the agent serves programs that something else starts. Set
HOLDFAST_AGENT_TOKEN to the same random text of at least 16 characters for both.
This needs a store with a server. After SIGINT or SIGTERM, the agent refuses new
leases and exits when the others have ended, or at a second signal. It serves
/healthz, /readyz and /metrics without a token, and they show no lock's name.
/readyz gives 503 while the store grants no lock or the agent is stopping.

With TLS, start HOLDFAST_AGENT with https://. Name the file of a private
certificate authority in SSL_CERT_FILE for Python, and in NODE_EXTRA_CA_CERTS
for Node.

One agent keeps up to 10,000 leases and waiting calls. After a few seconds, ls
and show name the callers of its hundred oldest calls. For other calls, and
always on Redlock, they show the agent's pid, with the name of COMMAND or
"holdfast agent".

Exit codes, apart from those of the command:
    0  a signal stopped an agent with --listen
   64  no store, or an invalid flag, value, token or TLS file
   69  the address is in use, or the SQLite store cannot be opened
   77  the store refused the agent`
