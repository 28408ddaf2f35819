package githubtest

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // GitHub sends this signature, too
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

// deliveryTimeout is how long a webhook may take. GitHub's 10 seconds would lose deliveries on a busy machine.
const deliveryTimeout = wait.Deadline

// Hook is a webhook of an organization, a repository or an App.
type Hook struct {
	ID int64

	gh                   *GitHub
	owner                *account // nil for an App
	repo                 *Repo    // nil for an organization
	app                  *App     // nil for others
	url, secret          string
	form                 bool // the deliveries are forms, not JSON
	events               []string
	active               bool
	createdAt, updatedAt time.Time
	attempts             []*attempt
}

// attempt is a delivery that was sent to a hook.
type attempt struct {
	*Delivery
	id        int64
	at        time.Time
	duration  time.Duration
	code      int // 0 if there was no answer
	status    string
	header    http.Header
	body      string
	redeliver bool
}

// Delivery is a webhook for one hook.
type Delivery struct {
	ID     string // the event's. All hooks that get the event get this id
	Event  string // such as issues
	Action string // such as labeled; "" for a ping
	Header http.Header
	Body   []byte

	hook       *Hook
	repository int64
	again      bool
}

// outbox has the webhooks that are not sent yet.
type outbox struct {
	ctx     context.Context
	stop    context.CancelFunc
	queue   []*Delivery
	sending bool
	idle    sync.Cond
	decide  func(*Delivery)
	holding bool
	held    []*Delivery
}

// Hook makes a webhook for an organization ("octo") or a repository ("octo/hello"), and sends a
// ping. Without events it gets all.
func (gh *GitHub) Hook(on, address, secret string, events ...string) *Hook {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	h := &Hook{url: address, secret: secret, events: events, active: true}
	if len(events) == 0 {
		h.events = []string{"*"}
	}
	if strings.Contains(on, "/") {
		if h.repo = gh.repo(on); h.repo == nil {
			gh.t.Fatalf("githubtest: there is no repository %s for a webhook", on)
		}
		h.owner = h.repo.owner
	} else {
		h.owner = gh.accountOf(on, "Organization")
	}
	gh.addHook(h, gh.account(Me))
	return h
}

func (gh *GitHub) addHook(h *Hook, by *account) {
	h.gh, h.ID, h.createdAt, h.updatedAt = gh, gh.newID(), gh.now(), gh.now()
	gh.hooks = append(gh.hooks, h)
	h.ping(by)
}

// ping sends a ping, as GitHub does for each new webhook.
func (h *Hook) ping(by *account) {
	payload := object{"zen": "Keep it logically awesome.", "hook_id": h.ID, "hook": h.object()}
	switch {
	case h.app != nil:
	case h.repo != nil:
		payload["repository"], payload["sender"] = h.repo.object(), by.json()
	default:
		payload["organization"], payload["sender"] = h.owner.organization(), by.json()
	}
	h.gh.deliver("ping", "", payload, 0, []*Hook{h})
}

// emit sends the webhooks of a change in a repository.
func (r *Repo) emit(event, action string, by *account, more func() object) {
	hooks := r.gh.hooksFor(event, r.owner, r)
	if len(hooks) == 0 {
		return
	}
	payload := object{"repository": r.object()}
	if more != nil {
		for name, v := range more() {
			payload[name] = v
		}
	}
	r.gh.emit(event, action, r.owner, by, payload, r.ID, hooks)
}

// emit sends an event to hooks.
func (gh *GitHub) emit(event, action string, owner, by *account, payload object, repository int64, hooks []*Hook) {
	payload["sender"] = by.json()
	if action != "" {
		payload["action"] = action
	}
	if owner.kind == "Organization" {
		payload["organization"] = owner.organization()
	}
	gh.deliver(event, action, payload, repository, hooks)
}

// hooksFor returns the webhooks that get an event. The repository can be nil.
func (gh *GitHub) hooksFor(event string, owner *account, repo *Repo) (hooks []*Hook) {
	for _, h := range gh.hooks {
		listens := h.owner == owner && (h.repo == nil || h.repo == repo)
		if h.app != nil {
			in := h.app.installation(owner)
			listens = in != nil && !in.Suspended
		}
		if listens && h.active && (slices.Contains(h.events, event) || slices.Contains(h.events, "*")) {
			hooks = append(hooks, h)
		}
	}
	return hooks
}

// deliver puts an event into the outbox, once for each hook.
func (gh *GitHub) deliver(event, action string, payload object, repository int64, hooks []*Hook) {
	id := gh.eventID()
	for i, h := range hooks {
		if h.app != nil && event != "ping" && payload["installation"] == nil {
			owner, _ := payload["organization"].(object)
			login, _ := owner["login"].(string)
			if r, ok := payload["repository"].(object); ok && login == "" {
				login, _, _ = strings.Cut(r["full_name"].(string), "/")
			}
			if in := h.app.installation(gh.account(login)); in != nil {
				payload["installation"] = object{"id": in.ID, "node_id": in.nodeID}
			}
		}
		body := encode(payload)
		if i == 0 || h.app != nil {
			if err := checkWebhook(event, action, body); err != nil {
				gh.t.Errorf("githubtest: GitHub would not send %s %s so: %v", event, action, err)
			}
		}
		gh.post(h.delivery(id, event, action, body, repository))
		if h.app != nil && event != "installation" {
			delete(payload, "installation")
		}
	}
}

// delivery returns a delivery that is signed and ready to be sent.
func (h *Hook) delivery(id, event, action string, body []byte, repository int64) *Delivery {
	kind, media := "organization", "application/json"
	var target int64
	switch {
	case h.app != nil:
		kind, target = "integration", h.app.ID
	case h.repo != nil:
		kind, target = "repository", h.repo.ID
	default:
		target = h.owner.id
	}
	if h.form {
		media, body = "application/x-www-form-urlencoded", []byte("payload="+url.QueryEscape(string(body)))
	}
	header := http.Header{}
	for name, value := range map[string]string{
		"Accept": "*/*", "Content-Type": media, "User-Agent": "GitHub-Hookshot/0123abc",
		"X-GitHub-Event": event, "X-GitHub-Delivery": id, "X-GitHub-Hook-ID": strconv.FormatInt(h.ID, 10),
		"X-GitHub-Hook-Installation-Target-ID": strconv.FormatInt(target, 10), "X-GitHub-Hook-Installation-Target-Type": kind,
	} {
		header.Set(name, value)
	}
	if h.secret != "" {
		header.Set("X-Hub-Signature", "sha1="+sign(sha1.New, h.secret, body))
		header.Set("X-Hub-Signature-256", "sha256="+sign(sha256.New, h.secret, body))
	}
	return &Delivery{ID: id, Event: event, Action: action, Header: header, Body: body, hook: h, repository: repository}
}

func sign(algorithm func() hash.Hash, secret string, body []byte) string {
	mac := hmac.New(algorithm, []byte(secret))
	mac.Write(body)
	return hex.EncodeToString(mac.Sum(nil))
}

// request returns the delivery as a request to the hook's present address.
func (d *Delivery) request() *http.Request {
	d.hook.gh.mu.Lock()
	defer d.hook.gh.mu.Unlock()
	r, err := http.NewRequestWithContext(d.hook.gh.ctx, http.MethodPost, d.hook.url, bytes.NewReader(d.Body))
	if err != nil {
		panic(err)
	}
	r.Header = d.Header.Clone()
	return r
}

// Send sends the delivery, and returns the status of the answer, or 0 if there is none. It can be
// called again. GitHub itself does not try again if it fails.
func (d *Delivery) Send() (status int) {
	gh, start := d.hook.gh, time.Now()
	a := &attempt{Delivery: d, status: "failed to connect to host", redeliver: d.again}
	answer, err := gh.client.Do(d.request())
	if err == nil {
		body, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10))
		_ = answer.Body.Close()
		a.code, a.header, a.body, a.status = answer.StatusCode, answer.Header, string(body), "OK"
		if a.code/100 != 2 {
			a.status = fmt.Sprintf("Invalid HTTP Response: %d", a.code)
		}
	}
	gh.mu.Lock()
	defer gh.mu.Unlock()
	a.id, a.at, a.duration = gh.newID(), gh.clock().UTC(), time.Since(start)
	d.hook.attempts = append(d.hook.attempts, a)
	return a.code
}

// post puts a delivery into the outbox.
func (gh *GitHub) post(d *Delivery) {
	if gh.holding {
		gh.held = append(gh.held, d)
		return
	}
	gh.queue = append(gh.queue, d)
	if !gh.sending {
		gh.sending = true
		go gh.send()
	}
}

// send sends what is in the outbox, one delivery after the other.
func (gh *GitHub) send() {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	for len(gh.queue) > 0 {
		d, decide := gh.queue[0], gh.decide
		gh.queue = gh.queue[1:]
		gh.mu.Unlock()
		if decide != nil {
			decide(d)
		} else {
			d.Send()
		}
		gh.mu.Lock()
	}
	gh.sending = false
	gh.idle.Broadcast()
}

// Wait waits until each webhook has its answer, but for those that are held.
func (gh *GitHub) Wait() {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	for gh.sending {
		gh.idle.Wait()
	}
}

// Hold keeps webhooks from now on, for Held.
func (gh *GitHub) Hold() {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.holding = true
}

// Held takes the webhooks that were kept, in the order of the changes. The test decides what
// becomes of them: one that is not sent is lost.
func (gh *GitHub) Held() []*Delivery {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	held := gh.held
	gh.held = nil
	return held
}

// Release sends what is held, and from now on all webhooks.
func (gh *GitHub) Release() {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	held := gh.held
	gh.holding, gh.held = false, nil
	for _, d := range held {
		gh.post(d)
	}
}

// OnDelivery lets f decide about each webhook instead of sending it: f calls Send once, twice,
// later, or not at all. With nil all are sent again.
func (gh *GitHub) OnDelivery(f func(d *Delivery)) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.decide = f
}

// stopSending ends deliveries at the end of the test.
func (gh *GitHub) stopSending() {
	gh.stop()
	gh.mu.Lock()
	gh.queue = nil
	gh.mu.Unlock()
	gh.Wait()
}

// object returns the hook as the REST API and pings have it.
func (h *Hook) object() object {
	config := object{"url": h.url, "content_type": "json", "insecure_ssl": "0"}
	if h.form {
		config["content_type"] = "form"
	}
	if h.secret != "" {
		config["secret"] = "********"
	}
	o := object{
		"id": h.ID, "name": "web", "active": h.active, "events": h.events, "config": config,
		"created_at": h.createdAt, "updated_at": h.updatedAt,
	}
	if h.app != nil {
		o["type"], o["app_id"], o["deliveries_url"] = "App", h.app.ID, h.gh.api("app/hook/deliveries")
		return o
	}
	at := h.gh.api(fmt.Sprintf("orgs/%s/hooks/%d", h.owner.login, h.ID))
	o["type"] = "Organization"
	if h.repo != nil {
		at = h.repo.api(fmt.Sprintf("hooks/%d", h.ID))
		last := object{"code": nil, "status": "unused", "message": nil}
		if n := len(h.attempts); n > 0 {
			last = object{"code": h.attempts[n-1].code, "status": "active", "message": h.attempts[n-1].status}
		}
		o["type"], o["test_url"], o["last_response"] = "Repository", at+"/test", last
	}
	o["url"], o["ping_url"], o["deliveries_url"] = at, at+"/pings", at+"/deliveries"
	return o
}

// object returns an attempt as lists have it.
func (a *attempt) object() object {
	o := object{
		"id": a.id, "guid": a.ID, "delivered_at": a.at, "redelivery": a.redeliver, "duration": a.duration.Seconds(),
		"status": a.status, "status_code": a.code, "event": a.Event, "action": orNull(a.Action),
		"installation_id": nil, "repository_id": orNull(a.repository), "throttled_at": nil,
	}
	return o
}
