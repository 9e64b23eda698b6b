package transport

import (
	"cmp"
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// A Call is one invocation of a script. The methods of Transport require at least one
// key, by which proxies route it, and one argument.
type Call struct {
	Script script.Script
	Keys   []string
	Args   []any

	op       *opState       // set if the call runs one operation of batch.lua
	merged   []series       // set if it runs several; Keys is then empty, and Args has only the header
	proposal *proposalState // set if the call runs one operation of propose.lua
	hooked   bool           // a user's hooks may read the arguments, so they must not be pointers
	sends    *sendCounter   // replaces Args[0] if the client may retry
	asking   bool           // send ASKING first, because the node may be importing the slot
}

// A Result is the outcome of a Call.
type Result struct {
	Value any
	Err   error

	importing    bool  // see script.Reply.Importing
	time         int64 // see script.Reply.Time
	unreplicated error // the error for any grant in Value
}

// result returns the outcome of the command that has sent c.
func (c Call) result(cmd *redis.Cmd, connErr error) Result {
	res := Result{Value: cmd.Val(), Err: cmp.Or(connErr, cmd.Err())}
	if c.proposal != nil {
		return res.vote(&c.proposal.Proposal, 0, 1)
	}
	if c.op == nil {
		return res
	}
	if now, bare := res.Value.(int64); bare && res.Err == nil && c.Script.Grants { // see batch.lua
		res.time, res.Value = now, now+c.op.master.epoch.lead(now)
	}
	return res.series(0, 1).operation(0, 1)
}

func (c Call) evalSHA(ctx context.Context) *redis.Cmd {
	return c.command(ctx, "evalsha", c.Script.SHA())
}

func (c Call) eval(ctx context.Context) *redis.Cmd { return c.command(ctx, "eval", c.Script.Text()) }

func (c Call) command(ctx context.Context, name, textOrSHA any) *redis.Cmd {
	args, keyCount := c.arguments()
	args[0], args[1], args[2] = name, textOrSHA, keyCount
	if c.hooked {
		for i, arg := range args {
			args[i] = indirect(arg)
		}
	}
	if c.sends != nil {
		args[firstKey+keyCount] = c.sends
	}
	cmd := redis.NewCmd(ctx, args...)
	if keyCount > 0 {
		cmd.SetFirstKeyPos(firstKey)
	}
	return cmd
}

// firstKey is the position of the first key in an EVAL command.
const firstKey = 3

// arguments returns the command for c with its first words left empty.
func (c Call) arguments() (args []any, keyCount int) {
	if c.merged != nil {
		return c.mergedArguments()
	}
	args = make([]any, firstKey, firstKey+len(c.Keys)+len(c.Args))
	for i := range c.Keys {
		if c.op != nil || c.proposal != nil {
			args = append(args, &c.Keys[i])
		} else {
			args = append(args, c.Keys[i])
		}
	}
	return append(args, c.Args...), len(c.Keys)
}

// indirect returns the value of an argument that may be a pointer.
func indirect(arg any) any {
	switch p := arg.(type) {
	case *string:
		return *p
	case *int64:
		return *p
	}
	return arg
}

// Exec runs c directly on conn, for use inside [Transport.Do]. It falls back from
// EVALSHA to EVAL, which is safe because NOSCRIPT means that nothing ran.
func (c Call) Exec(ctx context.Context, conn dial.Commander) Result {
	cmd := c.evalSHA(ctx)
	c.process(ctx, conn, cmd)
	if c.needsEval(cmd.Err()) {
		c.sends.undo()
		cmd = c.eval(ctx)
		c.process(ctx, conn, cmd)
	}
	return c.result(cmd, nil)
}

// process sends one command, which then holds the result. A wrapped client gets it as a
// pipeline, because an AutoPipeliner encodes a single command twice, and c.sends would
// count that as a retry.
func (c Call) process(ctx context.Context, conn dial.Commander, cmd *redis.Cmd) {
	if _, plain := conn.(*redis.Client); plain || c.sends == nil {
		_ = conn.Process(ctx, cmd)
		return
	}
	pipe := conn.Pipeline()
	_ = pipe.Process(ctx, cmd) // only queues the command
	if err := dial.Exec(ctx, pipe); err != nil {
		cmd.SetErr(err)
	}
}

// execWith is like Exec, but sends piggyback first in the same round trip.
func (c Call) execWith(ctx context.Context, rdb dial.Client, piggyback *Call) Result {
	pipe := rdb.Pipeline()
	cmd := c.evalSHA(ctx)
	_ = pipe.BatchProcess(ctx, piggyback.eval(ctx), cmd) // only queues the commands
	if err := dial.Exec(ctx, pipe); err != nil {
		return Result{Err: err}
	}
	if c.needsEval(cmd.Err()) {
		c.sends.undo()
		cmd = c.eval(ctx)
		c.process(ctx, rdb, cmd)
	}
	return c.result(cmd, nil)
}

// needsEval reports whether c should be sent again with the script's text.
func (c Call) needsEval(err error) bool {
	return err != nil && !c.Script.Pinned && redis.HasErrorPrefix(err, "NOSCRIPT")
}

// execAll runs calls in one round trip, plus one for scripts that the server has not
// cached. Grants wait for replicas as r requires.
func execAll(ctx context.Context, rdb dial.Client, calls []Call, r replication) []Result {
	if len(calls) == 1 && !r.appliesTo(calls) {
		return []Result{calls[0].Exec(ctx, rdb)}
	}
	return execPipelined(ctx, rdb, calls, r)
}

// execPipelined is like execAll, but uses a pipeline even for one call.
func execPipelined(ctx context.Context, rdb dial.Client, calls []Call, r replication) []Result {
	results := execPipeline(ctx, rdb, calls, r, Call.evalSHA)
	var uncached []Call
	var indexes []int
	for i, result := range results {
		if calls[i].needsEval(result.Err) {
			calls[i].sends.undo()
			uncached, indexes = append(uncached, calls[i]), append(indexes, i)
		}
	}
	if len(uncached) == 0 {
		return results
	}
	for i, result := range execPipeline(ctx, rdb, uncached, r, Call.eval) {
		results[indexes[i]] = result
	}
	return results
}

func execPipeline(ctx context.Context, rdb dial.Client, calls []Call, r replication, command func(Call, context.Context) *redis.Cmd) []Result {
	pipe := rdb.Pipeline()
	cmds := make([]*redis.Cmd, len(calls))
	for i, c := range calls {
		if c.asking {
			pipe.Do(ctx, "asking")
		}
		cmds[i] = command(c, ctx)
		_ = pipe.Process(ctx, cmds[i]) // only queues the command
	}
	var wait *redis.Cmd
	if r.appliesTo(calls) {
		wait = r.queueWait(ctx, pipe)
	}
	connErr := dial.Exec(ctx, pipe)
	unreplicated := r.waitError(wait)
	results := make([]Result, len(calls))
	for i, cmd := range cmds {
		res := calls[i].result(cmd, connErr)
		res.unreplicated = unreplicated
		results[i] = res.checkReplicated(calls[i])
	}
	return results
}
