package lock

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// connect resets the server, so tests that call it must not run in parallel.
func connect(t *testing.T) *redis.Client {
	t.Helper()
	options, err := redis.ParseURL(os.Getenv("REDIS_URL"))
	if err != nil {
		t.Fatalf("REDIS_URL: %v; run the tests with sextet exec", err)
	}
	client := redis.NewClient(options)
	t.Cleanup(func() { client.Close() })
	sextet(t, client, "RESTORE")
	return client
}

func sextet(t *testing.T, client *redis.Client, args ...any) {
	t.Helper()
	command := append([]any{"SEXTET"}, args...)
	if err := client.Do(context.Background(), command...).Err(); err != nil {
		t.Fatal(err)
	}
}

func TestLockExpires(t *testing.T) {
	client := connect(t)
	acquire := func(owner string, want bool) {
		t.Helper()
		got, err := client.SetNX(context.Background(), "lock", owner, time.Hour).Result()
		if err != nil || got != want {
			t.Fatalf("%s: got %v, %v; want %v", owner, got, err, want)
		}
	}

	acquire("alice", true)
	acquire("bob", false)
	sextet(t, client, "ADVANCE", time.Hour.Milliseconds())
	acquire("bob", true)
}
