// The program of pay.cjs.
package pay

import (
	"context"
	"os"
	"testing"

	"github.com/redis/go-redis/v9"
)

func connect(t *testing.T, resends bool) *redis.Client {
	options, err := redis.ParseURL(os.Getenv("REDIS_URL"))
	if err != nil {
		t.Fatal(err)
	}
	if !resends {
		options.MaxRetries = -1
	}
	return redis.NewClient(options)
}

func TestChargesOnce(t *testing.T) {
	ctx, fixed := context.Background(), os.Getenv("FIXED") != ""
	prices, orders := connect(t, fixed), connect(t, true)
	if err := prices.Get(ctx, "price").Err(); err != redis.Nil {
		t.Fatal(err)
	}
	if fixed {
		orders.Set(ctx, "charged", 30, 0)
	} else {
		orders.IncrBy(ctx, "charged", 30)
	}
	if charged := orders.Get(ctx, "charged").Val(); charged != "30" {
		t.Fatalf("charged %s", charged)
	}
}
