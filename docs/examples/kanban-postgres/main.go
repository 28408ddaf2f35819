// Command kanban-postgres is a small kanban application on PostgreSQL that offers triggers to its customers.
// `make kanban DATABASE=postgres` runs it. It has no sign-in: a request names its user in the header X-User.
//
// These files are the integration: automation.sql describes the data, automation.go provisions a customer,
// feed.go stores the results, and actions.go performs the offered actions. Each user's write also sets the actor.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

type app struct {
	db *pgxpool.Pool
	// page is the path of the file index.html, which this application shares with the one in Node.js. Its
	// scripts and styles are in the directory page, beside that file.
	page string
	url  string

	triggerdURL   string
	triggerdToken string
	masterSecret  string
}

func main() {
	log.Fatal(run(context.Background()))
}

func run(ctx context.Context) error {
	db, err := pgxpool.New(ctx, setting("DATABASE_URL"))
	if err != nil {
		return fmt.Errorf("read DATABASE_URL: %w", err)
	}
	defer db.Close()
	a := &app{
		db:            db,
		page:          setting("APP_PAGE"),
		url:           setting("APP_URL"),
		triggerdURL:   setting("TRIGGERD_URL"),
		triggerdToken: setting("TRIGGERD_TOKEN"),
		masterSecret:  setting("MASTER_SECRET"),
	}
	address, err := url.Parse(a.url)
	if err != nil {
		return fmt.Errorf("read APP_URL: %w", err)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:"+address.Port())
	if err != nil {
		return err
	}
	fmt.Printf("The kanban application runs at %s until you press Ctrl-C.\n", a.url)
	server := http.Server{Handler: a.routes(), ReadHeaderTimeout: 10 * time.Second}
	return server.Serve(listener)
}

func setting(name string) string {
	value := os.Getenv(name)
	if value == "" {
		log.Fatalf("set the environment variable %s", name)
	}
	return value
}
