package integration_test

import (
	"crypto/rand"
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
)

func TestRedisKeys(t *testing.T) {
	eachRedis(t, func(t *testing.T, rdb redis.UniversalClient) {
		ctx, id := t.Context(), rand.Text()
		for key, hash := range map[string]string{
			id:           "{" + id + "}:hf:fence",
			id + "{tag}": id + "{tag}:hf:fence",
			id + "{\xff": "{" + id + "{\xff}:hf:fence",
		} {
			want(t, redisfence.Do(ctx, rdb, token(4), "GET", key).Err(), redis.Nil)
			want(t, redisfence.Do(ctx, rdb, token(4), "HSET", key, []string{"f", "v"}).Err(), nil)
			wantText(t, redisfence.Do(ctx, rdb, token(4), "GET", key).Err(), "WRONGTYPE")
			want(t, redisfence.Do(ctx, rdb, token(5), "DEL", key).Err(), nil)
			want(t, redisfence.Do(ctx, rdb, token(4), "SET", key, 1).Err(), fence.ErrStale)
			equal(t, "the token hash", fmt.Sprint(rdb.HGetAll(ctx, hash).Val()), "map[w:a:5]")
			want(t, redisfence.RDo(ctx, rdb, token(7), "HGET", key, "f").Err(), redis.Nil)
			equal(t, "the reader's token", rdb.HGet(ctx, hash, "r:a").Val(), "7")
			want(t, redisfence.Do(ctx, rdb, token(6), "SET", key, 1).Err(), fence.ErrStale)
		}
	})
}

func TestRedisScript(t *testing.T) {
	echo := redisfence.NewScript("return {KEYS, ARGV} -- a final comment")
	eachRedis(t, func(t *testing.T, rdb redis.UniversalClient) {
		ctx, keys := t.Context(), []string{"{t}" + rand.Text(), "{t}" + rand.Text()}
		got := must(echo.Run(ctx, rdb, token(2), keys, []any{"x", 1}).Result())
		equal(t, "KEYS and ARGV", fmt.Sprint(got), fmt.Sprintf("[%v [x 1]]", keys))
		for _, key := range keys {
			want(t, echo.Run(ctx, rdb, token(1), []string{"{t}x", key, "{t}y"}).Err(), fence.ErrStale)
		}
		equal(t, "a reader's KEYS and ARGV", fmt.Sprint(must(echo.RRun(ctx, rdb, token(2), keys, "x", 1).Result())), fmt.Sprint(got))
		want(t, echo.RRun(ctx, rdb, token(1), []string{"{t}x", keys[0]}).Err(), fence.ErrStale)
		want(t, echo.Run(ctx, rdb, token(2), nil).Err(), holdfast.ErrInvalid)
		wantText(t, redisfence.NewScript("\nerror('x')").Run(ctx, rdb, token(2), keys).Err(), "user_script:2:")
	})
}
