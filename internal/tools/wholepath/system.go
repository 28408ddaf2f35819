package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	crand "crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"golang.org/x/sync/errgroup"
)

// system is triggerd or a peer, with a database of its own.
type system struct {
	name, kind    string
	binary        string // of triggerd; empty for a peer
	dir, database string
	mongo         *mongo.Client
	mongoURI      string
	cluster       *cluster     // or nil
	wire          *wireCounter // or nil
	pg            *pgx.Conn
	replicas      int
	tenants       int // how many of t0, t1 and so on it has
	route         string
	serveFlags    []string
	servers       []*exec.Cmd
	admin         string
	tokens        []string // an editor's for each tenant
	cards         []*card
	next          int
	column        string // if set, all moves go there
}

var (
	client   = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 1000}}
	secret   = base64.StdEncoding.EncodeToString([]byte((crand.Text() + crand.Text())[:32]))
	cardText = strings.Repeat("The door squeaks. ", 20)
	token    = regexp.MustCompile(`trg_[\w-]{20,}`)
)

func newSystem(ctx context.Context, name string, n int, config []byte) (*system, error) {
	return newShardedSystem(ctx, name, n, config, 0)
}

// newShardedSystem is newSystem on a cluster of its own, unless shards is 0.
func newShardedSystem(ctx context.Context, name string, n int, config []byte, shards int) (s *system, err error) {
	if s, err = parseSystem(name); err != nil {
		return nil, err
	}
	s.database = fmt.Sprintf("wholepath_%d_%d", os.Getpid(), n)
	switch s.kind {
	case "triggerd", "embedded", "memory":
		if s.binary = cmp.Or(s.binary, os.Getenv("TRIGGERD")); s.binary == "" {
			return nil, errors.New("set TRIGGERD to the binary")
		}
	case "river", "river-full", "outbox", "floor":
		if *source != "api" || *oneShot {
			return nil, errors.New("a peer only moves cards by the API")
		}
	default:
		return nil, errors.New("no such system")
	}
	switch s.kind {
	case "triggerd", "outbox", "floor":
		err = s.openMongo(ctx, shards)
	case "river", "river-full":
		if *pgURL == "" {
			return nil, errors.New("set -postgres")
		}
		if s.pg, err = pgx.Connect(ctx, *pgURL); err == nil {
			_, err = s.pg.Exec(ctx, "create database "+s.database)
		}
	}
	if err != nil {
		return nil, err
	}
	if (*wire || *fleet != "") && s.kind == "triggerd" {
		if s.wire, err = startWireCounter(ctx, s.mongoURI); err != nil {
			return nil, err
		}
	}
	if s.dir, err = os.MkdirTemp("", "wholepath"); err != nil {
		return nil, err
	}
	return s, os.WriteFile(filepath.Join(s.dir, "triggers.yaml"), config, 0o600)
}

func (s *system) openMongo(ctx context.Context, shards int) (err error) {
	if shards == 0 {
		s.mongoURI = *mongoURI
		s.mongo, err = connectMongo(ctx)
		return err
	}
	if s.cluster, err = startCluster(ctx, shards, s.database); err != nil {
		return err
	}
	s.mongoURI = s.cluster.uri
	s.mongo = s.cluster.router.client
	return nil
}

func triggers() []byte {
	rule := "on: {board: work, kinds: [card.moved]}"
	if *oneShot {
		rule = "on: {board: work, kinds: [card.labeled]}, if: {labels_all: [go]}, consume: [go]"
	}
	out := []byte("tenants:\n")
	for t := range *tenants {
		out = fmt.Appendf(out, `  - id: t%d
    boards: [{name: work, columns: [{id: c0}, {id: c1}, {id: review}]}]
    bots: [{name: bot, url: "http://%s/", secret: {env: SECRET}}]
    hooks: [{name: github, provider: github, board: work, columns: {open: c0, closed: c1}, secret: {env: SECRET}}]
    subscriptions:
      - {name: rule, bot: bot, max_per_minute: %d, max_per_card: 0, %s}
`, t, address(0), *perMinute, rule)
		if *halfTimers && t%2 == 0 {
			out = append(out, waitingTimer...)
		}
	}
	return out
}

// command returns a command of triggerd on the system's store. Of the environment it gets only Go's settings.
func (s *system) command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, s.binary, args...) //nolint:gosec // the binary to measure
	c.Env = []string{"SECRET=whsec_" + secret, "TRIGGERD_SEAL_KEY=" + secret, "TRIGGERD_BY=wholepath", "GOGC=" + os.Getenv("GOGC"), "XDG_CONFIG_HOME=" + s.dir}
	switch s.kind {
	case "triggerd":
		uri := s.mongoURI
		if s.wire != nil {
			uri = s.wire.uri
		}
		c.Env = append(c.Env, "TRIGGERD_MONGO_URI="+uri, "TRIGGERD_DATABASE="+s.database)
	case "embedded":
		c.Env = append(c.Env, "TRIGGERD_DATA="+filepath.Join(s.dir, "triggerd.db"))
	case "memory":
		c.Env = append(c.Env, "TRIGGERD_IN_MEMORY=true")
	}
	return c
}

// start starts the servers, and makes what is missing of the tokens and cards.
func (s *system) start(ctx context.Context, cards int) error {
	if s.kind == "memory" {
		s.tokens, s.cards = nil, nil
	}
	if err := os.WriteFile(filepath.Join(s.dir, "log"), nil, 0o600); err != nil {
		return err
	}
	for i := range s.replicas {
		if i > 0 && s.mongo == nil && s.pg == nil {
			break
		}
		if err := s.startServer(ctx, i); err != nil {
			return err
		}
	}
	if err := s.signIn(ctx); err != nil {
		return err
	}
	return s.addCards(ctx, cards)
}

// addCards creates cards until the system has that many.
func (s *system) addCards(ctx context.Context, cards int) error {
	var g errgroup.Group
	g.SetLimit(16)
	made := len(s.cards) < cards
	for n := len(s.cards); n < cards; n++ {
		c := &card{number: n + 1, tenant: n % *tenants, title: fmt.Sprintf("card %d of %s", n, s.database)}
		s.cards = append(s.cards, c)
		g.Go(func() error { return s.create(ctx, c) })
	}
	if made {
		seeded().Shuffle(len(s.cards), func(i, j int) { s.cards[i], s.cards[j] = s.cards[j], s.cards[i] })
	}
	return g.Wait()
}

// startServer starts the server with an index, and waits until it is ready.
func (s *system) startServer(ctx context.Context, i int) error {
	logFile, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer func() { _ = logFile.Close() }()
	c := s.command(ctx, "serve", "--listen", address(1+i), "--debug-listen", address(11+i), "--bot-networks", "127.0.0.1/32")
	if s.binary == "" {
		c = exec.CommandContext(ctx, "/proc/self/exe", append(os.Args[1:], "-peer", s.kind, s.database, address(1+i))...) //nolint:gosec // this program
	} else if s.tokens == nil && i == 0 {
		c.Args = append(c.Args, "--apply", filepath.Join(s.dir, "triggers.yaml"))
	}
	if *fleet != "" || *sceneList != "" {
		c.Args = append(c.Args, "--public-url", "http://"+address(1)) // for reports
	}
	c.Args = append(c.Args, s.serveFlags...)
	c.Stdout, c.Stderr = logFile, logFile
	if err := c.Start(); err != nil {
		return err
	}
	s.servers = slices.Insert(s.servers, i, c)
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		_, err := call(ctx, "GET", 1+i, "/readyz", nil)
		if err == nil || time.Since(began) > 2*time.Minute || ctx.Err() != nil {
			return err
		}
	}
}

// signIn makes the tokens, and shows each to each server, which looks up unknown ones slowly.
func (s *system) signIn(ctx context.Context) error {
	if s.binary == "" {
		s.tokens = make([]string, *tenants)
		return nil
	}
	if s.tokens == nil {
		var out []byte
		var err error
		if s.kind == "triggerd" {
			out, err = s.command(ctx, "tokens", "create", "load", "--role", "admin").CombinedOutput()
		}
		// On the embedded store, the server prints a token shortly after it is ready.
		for began := time.Now(); s.kind != "triggerd" && !token.Match(out) && time.Since(began) < 10*time.Second; time.Sleep(20 * time.Millisecond) {
			out, err = os.ReadFile(filepath.Join(s.dir, "log"))
		}
		if s.admin = string(token.Find(out)); s.admin == "" {
			return errors.Join(fmt.Errorf("no admin token in: %s", out), err)
		}
		s.tokens = []string{}
	}
	for t := range s.tenants {
		if t == len(s.tokens) {
			body := fmt.Appendf(nil, `{"name":"t%d","role":"editor","tenant":"t%[1]d"}`, t)
			out, err := call(ctx, "POST", 1, "/v1/tokens", body, "Authorization", "Bearer "+s.admin)
			if err != nil {
				return err
			}
			s.tokens = append(s.tokens, string(token.Find(out)))
		}
		for i := range s.servers {
			if _, err := call(ctx, "GET", 1+i, "/v1/me", nil, "Authorization", "Bearer "+s.tokens[t]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *system) stop() {
	client.CloseIdleConnections()
	for _, c := range s.servers {
		_ = c.Process.Signal(syscall.SIGTERM)
		kill := time.AfterFunc(10*time.Second, func() { _ = c.Process.Kill() })
		_ = c.Wait()
		kill.Stop()
	}
	s.servers = nil
}

func (s *system) remove() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if s.cluster != nil {
		s.cluster.stop()
	} else if s.mongo != nil {
		_ = s.mongo.Database(s.database).Drop(ctx)
	}
	if s.pg != nil {
		_, _ = s.pg.Exec(ctx, "drop database "+s.database+" with (force)")
	}
	_ = os.RemoveAll(s.dir)
}

func (s *system) logTail() []byte {
	out, _ := os.ReadFile(filepath.Join(s.dir, "log"))
	return out[max(0, len(out)-2000):]
}

func (s *system) api(ctx context.Context, server int, c *card, path, body string) ([]byte, error) {
	return call(ctx, "POST", 1+server, fmt.Sprintf("/v1/tenants/t%d/cards%s", c.tenant, path), []byte(body), "Authorization", "Bearer "+s.tokens[c.tenant])
}

func (s *system) create(ctx context.Context, c *card) error {
	if *source == "github" {
		return deliver(ctx, 0, c, "opened", "open", "")
	}
	out, err := s.api(ctx, 0, c, "", fmt.Sprintf(`{"board":"work","column":"c0","title":%q,"body":%q}`, c.title, cardText))
	if err != nil {
		return err
	}
	return json.Unmarshal(out, &struct{ ID *string }{&c.id})
}

// columnOf returns the target of a move to the nth column.
func (s *system) columnOf(n int) string { return cmp.Or(s.column, fmt.Sprint("c", n)) }

// change makes one change, which owes one launch.
func (s *system) change(ctx context.Context, server int, c *card) (err error) {
	c.changes++
	switch github := *source == "github"; {
	case github && *oneShot:
		err = deliver(ctx, server, c, "labeled", "open", `{"id":1,"name":"go"}`)
	case github && c.changes%2 == 1:
		err = deliver(ctx, server, c, "closed", "closed", "")
	case github:
		err = deliver(ctx, server, c, "reopened", "open", "")
	case *oneShot:
		_, err = s.api(ctx, server, c, "/"+c.id+"/labels", `{"add":["go"]}`)
	default:
		_, err = s.api(ctx, server, c, "/"+c.id+"/move", fmt.Sprintf(`{"column":%q}`, s.columnOf(c.changes%2)))
	}
	if err != nil {
		c.changes--
	}
	return err
}

var (
	opened = time.Now().Add(-time.Hour).UTC()
	// padding gives a delivery the size of GitHub's, about 12 KB.
	padding = strings.Repeat(`"unused_url":"https://example.com/repos/octo/hello/unused/unused",`, 170)
)

// deliver sends a signed delivery. The changes are ten seconds apart by their own times.
func deliver(ctx context.Context, server int, c *card, action, state, label string) error {
	const user = `{"id":1,"login":"octocat","type":"User"}`
	at := opened.Add(time.Duration(c.changes) * 10 * time.Second)
	body := fmt.Appendf(nil, `{"action":%q,"label":%s,"sender":%s,"repository":{%s"id":1,"full_name":"octo/hello","html_url":"https://github.com/octo/hello"},
"issue":{"number":%d,"title":%q,"body":%q,"state":%q,"labels":[%s],"assignees":[],"user":%s,"created_at":%q,"updated_at":%q}}`,
		action, cmp.Or(label, "null"), user, padding, c.number, c.title, cardText, state, label, user, opened.Format(time.RFC3339), at.Format(time.RFC3339))
	_, err := call(ctx, "POST", 1+server, fmt.Sprintf("/v1/tenants/t%d/hooks/github", c.tenant), body,
		"X-GitHub-Event", "issues", "X-GitHub-Delivery", crand.Text(), "X-Hub-Signature-256", "sha256="+sign(body))
	return err
}

func sign(body []byte) string {
	mac := hmac.New(sha256.New, []byte("whsec_"+secret))
	mac.Write(body)
	return hex.EncodeToString(mac.Sum(nil))
}

// call sends a request to the bot (0) or a server (from 1 on). headers are names and values.
func call(ctx context.Context, method string, to int, path string, body []byte, headers ...string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+address(to)+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = res.Body.Close() }()
	out, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode/100 != 2 {
		err = fmt.Errorf("%s: %s: %s", path, res.Status, out)
	}
	return out, err
}
