// Command kanban-postgres is a small kanban application on PostgreSQL that offers triggers to its customers.
// `make kanban DATABASE=postgres` runs it. It has no sign-in: a request names its user in the header X-User.
//
// These files are the integration: automation.sql describes the data, automation.go has the link and the handler,
// results.go stores the results, and actions.go performs the offered actions. Each user's write also sets the actor,
// and page.sql reads the team's problems.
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
	a := &app{db: db, page: setting("APP_PAGE")}
	address, err := url.Parse(setting("APP_URL"))
	if err != nil {
		return fmt.Errorf("read APP_URL: %w", err)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:"+address.Port())
	if err != nil {
		return err
	}
	fmt.Printf("The kanban application runs at %s until you press Ctrl-C.\n", address)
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
