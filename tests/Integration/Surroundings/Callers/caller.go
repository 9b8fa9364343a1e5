// SPDX-License-Identifier: Apache-2.0

// A caller with etcd's Go client. CallingApplication.cs describes its work, its arguments and its output.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	callTimeout         = 5 * time.Second
	callPause           = 50 * time.Millisecond
	keptLeaseSeconds    = 9
	renewedLeaseSeconds = 3600
	variedCallers       = 2
	largeValueBytes     = 300 * 1024
)

type caller struct {
	name          string
	client        *clientv3.Client
	nextRevision  int64
	renewed, kept clientv3.LeaseID
	writes        int
}

func main() {
	app := caller{name: os.Args[1], client: connect(os.Args[2], os.Args[4:]), nextRevision: must(strconv.ParseInt(os.Args[3], 10, 64))}
	app.renewed = must(app.client.Grant(context.Background(), renewedLeaseSeconds)).ID
	app.kept = must(app.client.Grant(context.Background(), keptLeaseSeconds)).ID
	go repeat("write", withTimeout(app.write))
	go repeat("read", withTimeout(app.read))
	go repeat("renew", withTimeout(app.renew))
	go repeat("watch", app.watch)
	for number := 0; os.Getenv("VARIED_CALLS") != "" && number < variedCallers; number++ {
		go repeat("delete", reported("delete", app.deletePrefix))
		go repeat("revoke", reported("revoke", app.revoke))
		go repeat("lock", reported("lock", app.lock))
		go repeat("large", reported("large", app.putLarge))
	}
	repeat("lease", app.keep)
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}

func connect(folder string, endpoints []string) *clientv3.Client {
	config := clientv3.Config{Endpoints: endpoints}
	if strings.HasPrefix(endpoints[0], "https:") {
		files := transport.TLSInfo{TrustedCAFile: folder + "/ca.crt", CertFile: folder + "/client.crt", KeyFile: folder + "/client.key"}
		config.TLS = must(files.ClientConfig())
	}
	return must(clientv3.New(config))
}

func repeat(activity string, work func() error) {
	for {
		if err := work(); err != nil {
			fmt.Printf("%s error %q\n", activity, err)
		}
		time.Sleep(callPause)
	}
}

func withTimeout(call func(context.Context) error) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		return call(ctx)
	}
}

func reported(activity string, call func(context.Context) error) func() error {
	return withTimeout(func(ctx context.Context) error {
		err := call(ctx)
		if err == nil {
			fmt.Println(activity, "ok")
		}
		return err
	})
}

func (app *caller) deletePrefix(ctx context.Context) error {
	_, err := app.client.Delete(ctx, "deleted/", clientv3.WithPrefix())
	return err
}

func (app *caller) revoke(ctx context.Context) error {
	lease, err := app.client.Grant(ctx, renewedLeaseSeconds)
	if err != nil {
		return err
	}
	_, err = app.client.Revoke(ctx, lease.ID)
	return err
}

func (app *caller) lock(ctx context.Context) error {
	name := fmt.Sprintf("free/%s/%d", app.name, rand.Int63())
	locks := v3lockpb.NewLockClient(app.client.ActiveConnection())
	_, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte(name), Lease: int64(app.renewed)})
	return err
}

func (app *caller) putLarge(ctx context.Context) error {
	_, err := app.client.Put(ctx, "large/"+app.name, strings.Repeat("x", largeValueBytes))
	return err
}

func (app *caller) write(ctx context.Context) error {
	app.writes++
	_, err := app.client.Put(ctx, fmt.Sprintf("writes/%s/%d", app.name, app.writes), "")
	if err == nil {
		fmt.Println("write ok", app.writes)
	}
	return err
}

func (app *caller) read(ctx context.Context) error {
	_, err := app.client.Get(ctx, "tick")
	if err == nil {
		fmt.Println("read ok")
	}
	return err
}

func (app *caller) renew(ctx context.Context) error {
	_, err := app.client.KeepAliveOnce(ctx, app.renewed)
	if err == nil {
		fmt.Println("renew ok")
	}
	return err
}

func (app *caller) watch() error {
	for response := range app.client.Watch(context.Background(), "tick", clientv3.WithRev(app.nextRevision)) {
		if response.Err() != nil {
			return response.Err()
		}
		for _, event := range response.Events {
			fmt.Println("watch ok", event.Kv.ModRevision, event.Kv.Version)
			app.nextRevision = event.Kv.ModRevision + 1
		}
	}
	return errors.New("the watch has ended")
}

func (app *caller) keep() error {
	renewals, err := app.client.KeepAlive(context.Background(), app.kept)
	if err != nil {
		return err
	}
	for renewal := range renewals {
		fmt.Println("lease ok", renewal.ID)
	}
	return errors.New("the renewals have ended")
}
