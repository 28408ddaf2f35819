// Wholepath measures the time from an HTTP request that changes a card to the HTTP request
// that reaches the bot, for triggerd and for peers that do the same work. It needs Linux.
// scripts/bench starts the databases and calls it.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var (
	names      = flag.String("systems", "triggerd,river", "what to measure, in turns: triggerd, embedded, memory (each also as NAME=BINARY), river, river-full, outbox, floor. NAME:3 and NAME:3:first override -replicas and -route")
	rates      = flag.String("rate", "", "changes a second, or several: 25,100. Without it, the highest rate within -p95 is searched")
	moves      = flag.Int("moves", 0, "in place of a rate: each trial makes this many changes, as fast as the system responds")
	inFlight   = flag.Int("in-flight", 64, "concurrent requests of a trial with -moves")
	backlog    = flag.Bool("backlog", false, "with -moves: pause the launches, make the changes, and measure only the drain (triggerd and River)")
	bulk       = flag.Int("bulk", 0, "with -moves: move this many cards in one request, up to 500 (triggerd and River)")
	fleet      = flag.String("fleet", "", "with -moves: workloads, each with the time that a proxy adds to a round trip to MongoDB: plain@5ms,line@50ms. They are plain, reports, backlog, ends, order, line and idle")
	sceneList  = flag.String("scenes", "", "in place of trials: play these scenes or groups of scenes, such as badday or bad,window-5. An unknown name lists them")
	outboxList = flag.String("outbox", "", "in place of trials: compare changes through card_outbox in these scenes, or all. -systems then has new, old, many, api, old-api, plain, river, postgres, old-postgres, two-shards and four-shards, or all")
	importSize = flag.Int("import-cards", 100000, "with -outbox: the cards of the scene large-import")
	abuseList  = flag.String("customers", "", "in place of trials: measure all tenants while a member of one plays these scenes, or all")
	runLimit   = flag.Int("runs-per-month", 10000, "with -customers: the limit of the member's runs")
	previous   = flag.String("previous", "", "with -outbox: the binary of the systems old, old-api and old-postgres")
	pprofDir   = flag.String("cpu-profiles", "", "with -outbox: directory for a CPU profile of each replica in each scene that measures costs")
	suspend    = flag.Duration("starve", 0, "during a trial, suspend MongoDB for this long after every -starve-after that it has run")
	slice      = flag.Duration("starve-after", 10*time.Millisecond, "how long a starved MongoDB runs between two suspensions")
	mongoPID   = flag.Int("mongo-pid", 0, "the process that -starve suspends")
	wire       = flag.Bool("wire", false, "count triggerd's commands by collection, and the inserts of each row, in a proxy")
	length     = flag.Duration("for", 6*time.Second, "length of one trial")
	limit      = flag.Duration("p95", 250*time.Millisecond, "a trial passes if 95 % of its launches arrive within this time")
	hold       = flag.Duration("hold", 0, "after the search, lower the rate of each triggerd until it passes a trial of this length")
	rows       = flag.Int("rows", 0, "changes that each system stores before its first trial")
	budget     = flag.Duration("budget", 20*time.Minute, "no trial begins after this time")
	from       = flag.Float64("from", 100, "the rate at which a search begins; for the embedded store, River and the floor, 8 times that")
	tenants    = flag.Int("tenants", 20, "tenants, each with one board, bot and trigger")
	cardsMin   = flag.Int("cards", 400, "cards of all tenants together; at least as many as the rate are made")
	replicas   = flag.Int("replicas", 2, "servers of each system; the embedded store has one")
	route      = flag.String("route", "turns", "which server gets a change: turns, tenant (always the same one), or first (the others stand by)")
	runs       = flag.Int("runs", 1, "how often the highest rates are searched, or the trials of -moves or the scenes run; the result is the median")
	source     = flag.String("source", "api", "how changes arrive: api, or github for signed webhooks (triggerd only)")
	oneShot    = flag.Bool("one-shot", false, "each change sets a label that the launch consumes (triggerd only)")
	halfTimers = flag.Bool("half-timers", false, "every second tenant has a timer that no card starts. Otherwise only the tenants of an outbox have one, and all of them")
	perMinute  = flag.Int("max-per-minute", 10000, "limit of the storm guard; set 0 for more than 160 changes a second in a tenant")
	cooldown   = flag.Duration("river-cooldown", 10*time.Millisecond, "River's FetchCooldown; it polls at five times that")
	mongoURI   = flag.String("mongo", "", "URI of a MongoDB on this machine that nothing else uses")
	mongodPath = flag.String("mongod", "", "with -outbox: the mongod, with mongos beside it, from which two-shards and four-shards start their clusters")
	pgURL      = flag.String("postgres", "", "URL of a PostgreSQL on this machine that nothing else uses")
	port       = flag.Int("port", 21610, "port of the bot; the servers take the next ones")
	profile    = flag.Bool("profile", false, "list MongoDB's statements by its profiler, which slows it down")
	fsck       = flag.Bool("fsck", false, "run triggerd fsck at the end")
	jsonFile   = flag.String("json", "", "file for all results as JSON")
	peer       = flag.String("peer", "", "internal: serve as this peer")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if *peer != "" {
		return servePeer(ctx)
	}
	if *outboxList != "" {
		return compareOutbox(ctx)
	}
	if *abuseList != "" {
		return compareCustomers(ctx)
	}
	if *sceneList != "" {
		return compareScenes(ctx)
	}
	return measure(ctx)
}
