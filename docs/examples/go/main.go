// SPDX-License-Identifier: Apache-2.0

// Writes, reads, replaces and watches a key.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func main() {
	endpoints := "localhost:2379,localhost:22379,localhost:32379"
	if len(os.Args) > 1 {
		endpoints = os.Args[1]
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(endpoints, ","), DialTimeout: 5 * time.Second})
	check(err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	written, err := client.Put(ctx, "greeting", "hello")
	check(err)
	revision := written.Header.Revision

	read, err := client.Get(ctx, "greeting")
	check(err)
	fmt.Printf("read %s\n", read.Kvs[0].Value)

	// Replace the value only if the key has not changed since the first write.
	replaced, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision("greeting"), "=", revision)).
		Then(clientv3.OpPut("greeting", "goodbye")).
		Commit()
	check(err)
	fmt.Printf("replaced: %t\n", replaced.Succeeded)

	// A watch can start at an earlier revision, so a client that reconnects does not miss a change.
	received := 0
	for response := range client.Watch(ctx, "greeting", clientv3.WithRev(revision)) {
		for _, event := range response.Events {
			fmt.Printf("changed to %s\n", event.Kv.Value)
			received++
		}
		if received == 2 {
			break
		}
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
