// Reads a key of the first shard with go-redis and its default options. client.sh has the protocol.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func connect() *redis.ClusterClient {
	return redis.NewClusterClient(&redis.ClusterOptions{Addrs: strings.Split(os.Getenv("REDIS_CLUSTER_NODES"), ",")})
}

func read(cluster *redis.ClusterClient) error {
	return cluster.Exists(context.Background(), "b").Err()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	cluster := connect()
	must(read(cluster))
	must(os.WriteFile("ready", nil, 0o600))
	var deadline time.Time
	var lastError error
	for deadline.IsZero() || time.Now().Before(deadline) {
		if _, err := os.Stat("faulted"); err == nil && deadline.IsZero() {
			deadline = time.Now().Add(30 * time.Second)
		}
		if lastError = read(cluster); lastError == nil && !deadline.IsZero() {
			fmt.Println("recovered")
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	must(read(connect()))
	fmt.Println("stuck:", lastError)
	os.Exit(1)
}
