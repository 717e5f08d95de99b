// Makes the reported calls of rueidis and Centrifuge: calls NAME, with REDIS_HOST and REDIS_PORT set.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/centrifugal/centrifuge"
	"github.com/redis/rueidis"
)

func connect(address string, disableCache bool) error {
	client, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: []string{address}, DisableCache: disableCache})
	if err != nil {
		return err
	}
	defer client.Close()
	return client.Do(context.Background(), client.B().Set().Key("a").Value("1").Build()).Error()
}

func publishWithHistory(address string) error {
	node, err := centrifuge.New(centrifuge.Config{})
	if err != nil {
		return err
	}
	shard, err := centrifuge.NewRedisShard(node, centrifuge.RedisShardConfig{ClusterAddresses: []string{address}})
	if err != nil {
		return err
	}
	broker, err := centrifuge.NewRedisBroker(node, centrifuge.RedisBrokerConfig{Shards: []*centrifuge.RedisShard{shard}})
	if err != nil {
		return err
	}
	node.SetBroker(broker)
	if err := node.Run(); err != nil {
		return err
	}
	_, err = node.Publish("projects#user_1", []byte("{}"), centrifuge.WithHistory(10, 300*time.Second))
	return err
}

func main() {
	calls := map[string]func(string) error{
		"cache":    func(address string) error { return connect(address, false) },
		"no-cache": func(address string) error { return connect(address, true) },
		"publish":  publishWithHistory,
	}
	if err := calls[os.Args[1]](os.Getenv("REDIS_HOST") + ":" + os.Getenv("REDIS_PORT")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
