// SPDX-License-Identifier: Apache-2.0

// An application with etcd's Go client. Application.cs describes its work, its arguments and its output.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"strconv"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
	"go.etcd.io/etcd/etcdserver/api/v3rpc/rpctypes"
	"go.etcd.io/etcd/pkg/transport"
)

const (
	callTimeout      = 5 * time.Second
	pause            = time.Second
	leaseSeconds     = 24
	lockLeaseSeconds = 3600
)

type application struct {
	name         string
	config       clientv3.Config
	nextRevision int64
	lease        clientv3.LeaseID
	lockLease    clientv3.LeaseID
	writes       int
}

func main() {
	pings := flag.Bool("pings", false, "send pings as kube-apiserver does")
	flag.Parse()
	folder := flag.Arg(1)
	files := transport.TLSInfo{TrustedCAFile: folder + "/ca.crt", CertFile: folder + "/client.crt", KeyFile: folder + "/client.key"}
	tls, err := files.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	revision, err := strconv.ParseInt(flag.Arg(2), 10, 64)
	if err != nil {
		log.Fatal(err)
	}

	app := application{name: flag.Arg(0), nextRevision: revision}
	app.config = clientv3.Config{Endpoints: flag.Args()[3:], TLS: tls, Username: "app", Password: "secret", DialTimeout: callTimeout}
	if *pings {
		app.config.DialKeepAliveTime = 30 * time.Second
		app.config.DialKeepAliveTimeout = 10 * time.Second
	}
	go app.repeat("watch", app.watch)
	go app.repeat("lease", app.renew)
	go app.repeat("lock", app.lock)
	app.repeat("write", app.write)
}

func (app *application) repeat(activity string, work func(*clientv3.Client) error) {
	for {
		client, err := clientv3.New(app.config)
		if err == nil {
			err = work(client)
			client.Close()
		}
		fmt.Printf("%s error %q\n", activity, err)
		time.Sleep(pause)
	}
}

func (app *application) watch(client *clientv3.Client) error {
	for response := range client.Watch(context.Background(), "tick", clientv3.WithRev(app.nextRevision)) {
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

func (app *application) renew(client *clientv3.Client) error {
	if err := ensureLease(client, &app.lease, leaseSeconds); err != nil {
		return err
	}
	renewals, err := client.KeepAlive(context.Background(), app.lease)
	if err != nil {
		return err
	}
	for renewal := range renewals {
		fmt.Println("lease ok", renewal.ID)
	}
	return errors.New("the renewals have ended")
}

func (app *application) lock(client *clientv3.Client) error {
	if err := ensureLease(client, &app.lockLease, lockLeaseSeconds); err != nil {
		return err
	}
	session, err := concurrency.NewSession(client, concurrency.WithLease(app.lockLease))
	if err != nil {
		return err
	}
	if err := concurrency.NewMutex(session, "locks/"+app.name).Lock(context.Background()); err != nil {
		return err
	}
	fmt.Println("lock ok")
	select {}
}

func (app *application) write(client *clientv3.Client) error {
	for {
		app.writes++
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		_, err := client.Put(ctx, fmt.Sprintf("writes/%s/%d", app.name, app.writes), "")
		cancel()
		if err != nil {
			return err
		}
		fmt.Println("write ok", app.writes)
		time.Sleep(pause)
	}
}

// ensureLease grants a lease, unless the given one still exists.
func ensureLease(client *clientv3.Client, lease *clientv3.LeaseID, seconds int64) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if *lease != clientv3.NoLease {
		if _, err := client.KeepAliveOnce(ctx, *lease); err != rpctypes.ErrLeaseNotFound {
			return err
		}
	}
	granted, err := client.Grant(ctx, seconds)
	if err == nil {
		*lease = granted.ID
	}
	return err
}
