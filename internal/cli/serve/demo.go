package serve

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/explain"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// demoWait bounds each wait for the engine.
const demoWait = 30 * time.Second

// demoDelivery is the shipped delivery that the demo sends.
const demoDelivery = "issues.opened"

// DemoCmd is `triggerd demo`.
type DemoCmd struct {
	Stay         bool          `help:"Keep the server running afterwards, until interrupted."`
	Listen       string        `help:"Address to listen on; a free port by default." default:"127.0.0.1:0"`
	Insecure     bool          `name:"insecure-listen" help:"Allow a non-loopback --listen address, although the demo has no TLS."`
	MongoURI     string        `name:"mongo-uri" help:"MongoDB connection string; without it the demo runs in memory." placeholder:"URI"`
	Database     string        `help:"Database name. Use one only for demos, because the demo's replica processes all data in it." default:"triggerd_demo" env:"TRIGGERD_DEMO_DATABASE"`
	StoreTimeout time.Duration `help:"Timeout of one database operation." default:"10s"`
	storage.SealFlags
	LogLevel string `help:"Minimum log level: ${enum}." enum:"debug,info,warn,error" default:"warn"`
}

// demo is one run of the demo.
type demo struct {
	std      output.Streams
	commands DemoCommands
	launches DemoLaunchCommands
	store    trigger.Store
	sealer   trigger.Sealer
	replica  *server.Server
	bot      *demoBot
	tenant   string
	secret   string
	card     string // the name of the card that the deliveries are about
	shown    int64  // events up to this seq have been shown
}

// Run runs the demo.
func (c *DemoCmd) Run(ctx context.Context, std output.Streams, commands DemoCommands, launches DemoLaunchCommands) error {
	if err := (listenFlags{Listen: c.Listen, InsecureListen: c.Insecure}).check(); err != nil {
		return err
	}
	log := storage.LogFlags{LogLevel: c.LogLevel, LogFormat: "json"}.Logger(demoLog{storage.Console(std.Err)})
	sealer, err := c.SealerOrNew()
	if err != nil {
		return err
	}
	var store trigger.Store = boardmem.New()
	tenant, closeFn := "demo", func() {}
	if c.MongoURI != "" {
		tenant += "-" + uuid.NewString()[:8]
		if store, closeFn, err = (storage.RequiredMongo{MongoURI: c.MongoURI, Database: c.Database, StoreTimeout: c.StoreTimeout}).Open(ctx, log); err != nil {
			return err
		}
	}
	defer closeFn()
	d := &demo{std: std, commands: commands, launches: launches, store: store, sealer: sealer, tenant: tenant, secret: uuid.NewString()}
	if d.bot, err = startDemoBot(ctx, d.secret); err != nil {
		return err
	}
	defer d.bot.stop()
	if err := d.configure(ctx); err != nil {
		return err
	}
	launcher := launch.New(launch.HTTPParams{UserAgent: "triggerd/" + build.Version, Networks: launch.Loopback})
	defer launcher.Close()
	timing := server.TimingDefault()
	timing.StoreTimeout = c.StoreTimeout
	d.replica, err = server.New(server.Params{
		Store: store, Sealer: sealer, Launcher: launcher, Logger: log, Listen: c.Listen, Name: "demo", Timing: timing,
		Version: build.Version, Manual: build.Manual,
	})
	if err != nil {
		return err
	}
	if err := d.replica.Start(ctx); err != nil {
		return err
	}
	defer d.replica.Stop()
	if err := d.play(ctx); err != nil {
		return err
	}
	if c.Stay {
		return d.stay(ctx)
	}
	return nil
}

func (d *demo) say(format string, args ...any) { fmt.Fprintf(d.std.Out, format+"\n", args...) }

// configure makes the demo's tenant through the same file format and code as
// `triggerd apply`.
func (d *demo) configure(ctx context.Context) error {
	text := fmt.Sprintf(`tenants:
  - id: %s
    name: Demo
    boards:
      - name: issues
        columns:
          - {id: open, name: Open}
          - {id: closed, name: Closed, terminal: true}
    bots:
      - name: implementer
        url: %s
        secret: {env: DEMO_SECRET}
    connections:
      - name: github
        provider: github
        board: issues
        columns: {open: open, closed: closed}
        secret: {env: DEMO_SECRET}
    triggers:
      - name: greet-new-issues
        on: {kinds: [card.created], board: issues}
        bot: implementer
        outsiders: allow
      - name: fix-bugs-once
        on: {board: issues}
        if: {columns: [open], labels_all: [ship-it]}
        bot: implementer
        consume: [ship-it]
`, d.tenant, d.bot.url)
	d.say("A board, a bot, a connection and two triggers, in the format of triggerd apply:\n")
	d.say("%s", indent(text))
	return d.applyFile(ctx, text)
}

func (d *demo) applyFile(ctx context.Context, text string) error {
	file, err := apply.Parse("triggers.yaml", []byte(text))
	if err != nil {
		return err
	}
	_, err = apply.Apply(ctx, file, apply.Params{
		Store: d.store, Sealer: d.sealer, Clock: d.store, ReadFile: os.ReadFile,
		Getenv: func(name string) (string, bool) { return d.secret, name == "DEMO_SECRET" },
	})
	return err
}

// play sends the delivery twice, and shows what it does.
func (d *demo) play(ctx context.Context) error {
	payloads, err := githubsync.Payloads()
	if err != nil {
		return err
	}
	at := slices.IndexFunc(payloads, func(p githubsync.Payload) bool { return p.Name == demoDelivery })
	if at < 0 {
		return fmt.Errorf("the delivery %s does not ship with this build", demoDelivery)
	}
	p := payloads[at]
	// The sample issue has a label that issue forms set, which should not start an agent.
	p.Body = bytes.ReplaceAll(p.Body, []byte(`"name": "bug"`), []byte(`"name": "ship-it"`))
	id := uuid.NewString()
	for _, what := range []string{p.Name, p.Name + " again, as after a lost response"} {
		if err := d.deliver(ctx, p, id, what); err != nil {
			return err
		}
	}
	return d.sum(ctx)
}

// deliver sends one delivery and follows it to its outcomes.
func (d *demo) deliver(ctx context.Context, p githubsync.Payload, id, what string) error {
	status, answer, err := d.post(ctx, p, id)
	if err != nil {
		return err
	}
	became := answer.Status
	switch {
	case status != http.StatusOK && status != http.StatusAccepted:
		return fmt.Errorf("delivery %s: status %d", p.Name, status)
	case answer.Event != "":
		card, err := tracker.CardGet(ctx, d.store, d.tenant, answer.CardID)
		if err != nil {
			return err
		}
		d.card = card.Name()
		became = fmt.Sprintf("%s, %s", d.card, card.Title)
	}
	d.say("GitHub sends %s: %s", what, became)
	if answer.Event == "" {
		return nil
	}
	return d.follow(ctx)
}

func (d *demo) post(ctx context.Context, p githubsync.Payload, id string) (int, inbound.Answer, error) {
	url := fmt.Sprintf("http://%s/v1/tenants/%s/hooks/github", d.replica.Addr(), d.tenant)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(p.Body))
	if err != nil {
		return 0, inbound.Answer{}, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(githubsync.HeaderEvent, p.Event)
	req.Header.Set(githubsync.HeaderDelivery, id)
	req.Header.Set(githubsync.HeaderSignature, githubsync.Sign([]byte(d.secret), p.Body))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, inbound.Answer{}, fmt.Errorf("delivery %s: %w", p.Name, err)
	}
	defer func() { _ = resp.Body.Close() }()
	var answer inbound.Answer
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil {
		return 0, inbound.Answer{}, fmt.Errorf("delivery %s: response: %w", p.Name, err)
	}
	return resp.StatusCode, answer, nil
}

// follow shows every event up to the end of the log with its launches, until nothing is left
// to do.
func (d *demo) follow(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, demoWait)
	defer cancel()
	var lines [][2]string
	for {
		head, err := d.waitDrained(ctx)
		if err != nil {
			return err
		}
		if d.shown == head.Seq {
			return output.PrintTexts(d.std.Out, lines)
		}
		events, err := d.store.EventList(ctx, d.tenant, d.shown, head.Seq)
		if err != nil {
			return err
		}
		for i := range events {
			of, err := d.eventLines(ctx, &events[i])
			if err != nil {
				return err
			}
			lines = append(lines, of...)
			d.shown = events[i].Seq
		}
	}
}

// until waits for a condition of the store.
func until(ctx context.Context, what string, done func() (bool, error)) error {
	for {
		ok, err := done()
		if ok || err != nil {
			return err
		}
		if err := retry.Sleep(ctx, 20*time.Millisecond); err != nil {
			return fmt.Errorf("waiting for %s: %w", what, err)
		}
	}
}

func (d *demo) waitDrained(ctx context.Context) (head *trigger.Head, err error) {
	err = until(ctx, "the tail", func() (bool, error) {
		head, err = d.store.HeadGet(ctx, d.tenant)
		if errors.Is(err, tracker.ErrNotFound) {
			return false, nil
		}
		return err == nil && head.Cursor == head.Seq, err
	})
	return head, err
}

// eventLines waits for the launches of an event, and tells of both.
func (d *demo) eventLines(ctx context.Context, e *trigger.Event) (lines [][2]string, err error) {
	change := string(e.Kind)
	if len(e.Removed) > 0 {
		change += " -" + strings.Join(e.Removed, ", -")
	}
	lines = append(lines, [2]string{fmt.Sprintf("  event %d", e.Seq), change + " by " + cmp.Or(e.Actor.Name, e.Actor.ID)})
	rows, err := d.store.EffectList(ctx, trigger.EffectQuery{TenantID: d.tenant, EventID: e.ID()})
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		id := trigger.ShortID(row.ID)
		var end *trigger.Effect
		err := until(ctx, "launch "+id, func() (bool, error) {
			end, err = d.store.EffectGet(ctx, d.tenant, row.ID)
			return err == nil && !end.State.Live(), err
		})
		if err != nil {
			return nil, err
		}
		became := fmt.Sprintf("%s: %s", end.State, cmp.Or(string(end.Outcome), string(end.Reason)))
		if end.Outcome == trigger.OutcomeLaunched {
			became = fmt.Sprintf("%s gets a signed request, and starts %s", tracker.NameOf(row.BotID), end.RunID)
		}
		if len(row.Consume) > 0 {
			became += "; the label is consumed"
		}
		lines = append(lines, [2]string{"  " + id, became})
	}
	return lines, nil
}

// sum ends the demo with what the commands show of it, and fails it if anything is not as
// promised.
func (d *demo) sum(ctx context.Context) error {
	a, err := call.InProcess(api.Params{Store: d.store, Sealer: d.sealer}, "demo", d.std)
	if err != nil {
		return err
	}
	defer a.Close()
	table := call.OutputFlag{Output: "table"}
	d.say("\n$ triggerd launches ls")
	if err := (&call.ListFlags{Limit: 100, OutputFlag: table}).List(ctx, a, call.TenantPath(d.tenant, "effects"), nil, view.EffectColumns); err != nil {
		return err
	}
	d.say("\n$ triggerd triggers explain --card %s", d.card)
	if err := (&explain.Cmd{TenantFlag: call.TenantFlag{Tenant: d.tenant}, Card: d.card, OutputFlag: table}).Print(ctx, a); err != nil {
		return err
	}
	rows, err := d.store.EffectList(ctx, trigger.EffectQuery{TenantID: d.tenant, Limit: 1000})
	if err != nil {
		return err
	}
	once := 0
	for i := range rows {
		if rows[i].Outcome == trigger.OutcomeLaunched && d.bot.requests(rows[i].IdempotencyKey()) == 1 {
			once++
		}
	}
	if err := d.showPolicy(ctx, a); err != nil {
		return err
	}
	if err := d.showRepair(ctx, a); err != nil {
		return err
	}
	d.say("\nThe webhook that GitHub sent twice fired two triggers:")
	d.say("%d of %d launches reached the bot exactly once.", once, len(rows))
	if once < len(rows) || once == 0 {
		return exit.ErrSilent
	}
	return nil
}

func (d *demo) stay(ctx context.Context) error {
	_, token, err := api.TokenCreate(ctx, d.store, api.TokenParams{Name: "demo", Role: trigger.RoleViewer, TenantID: d.tenant})
	if err != nil {
		return err
	}
	server := "http://" + d.replica.Addr()
	d.say(`
The server runs until you press Ctrl-C. In another terminal:

  export TRIGGERD_SERVER=%s TRIGGERD_TENANT=%s
  export TRIGGERD_TOKEN=%s
  triggerd triggers explain %s --trigger fix-bugs-once

GitHub's webhook goes to %s/v1/tenants/%s/hooks/github, with the secret %s`,
		server, d.tenant, token, d.card, server, d.tenant, d.secret)
	select {
	case <-ctx.Done():
		return nil
	case err := <-d.replica.Failed():
		return err
	}
}

func indent(text string) string {
	return "  " + strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n  ") + "\n"
}

// demoBot is a bot: an HTTP server of its own on loopback that checks each launch's signature
// and counts the requests with its idempotency key.
type demoBot struct {
	url    string
	secret []byte
	server *http.Server
	mu     sync.Mutex
	got    map[string]int // how many requests it got with each idempotency key
}

func startDemoBot(ctx context.Context, secret string) (*demoBot, error) {
	key, err := launch.ParseSecret(secret)
	if err != nil {
		return nil, err
	}
	ln, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("demo bot: %w", err)
	}
	b := &demoBot{url: "http://" + ln.Addr().String() + "/launch", secret: key, got: make(map[string]int)}
	routes := http.NewServeMux()
	routes.HandleFunc("POST /launch", b.serve)
	b.server = &http.Server{Handler: routes, ReadHeaderTimeout: 5 * time.Second}
	go task.Guard(nil, func() { _ = b.server.Serve(ln) })()
	return b, nil
}

func (b *demoBot) stop() { _ = b.server.Close() }

func (b *demoBot) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 4<<20))
	if err == nil {
		err = launch.Verify(b.secret, r.Header, body, time.Now(), launch.VerifyToleranceDefault)
	}
	if err != nil {
		http.Error(w, "bad launch", http.StatusBadRequest)
		return
	}
	b.mu.Lock()
	b.got[r.Header.Get(launch.HeaderIdempotencyKey)]++
	run := fmt.Sprintf("demo-%d", len(b.got))
	b.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]string{"run_id": run})
}

func (b *demoBot) requests(key string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.got[key]
}
