// Package provider is the interface between triggerd and the services that send it webhooks (ADR 33).
// A provider only translates: it implements the interfaces here, and is listed in package providers.
// Packages inbound, poll, connection, mirror and outbound do the rest for all of them.
//
// Each interface adds one ability:
//
//   - Provider describes the service in Info, and authenticates its webhooks.
//   - Translator turns a webhook into Reports.
//   - Tracker has a Client for the server: a Reader, an Inventory, a Writer, and optionally a PullReader. It sends its requests through Conn.
//   - Forge has a Publisher for the runner and for `triggerd init`, which detect it by its ForgeInfo.
//
// The runner imports this package and each provider's, so they import no part of the engine but pace.
// internal/testing/providertest is the conformance suite.
//
// The room also has each tracker's client, and its sync. The room is in layer 8 of docs/dev/architecture.md. Its
// packages may import pkg/trigger/ops and the layers below it.
package provider

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash"
	"io"
	"net/http"
	"time"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/text/marker"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Provider authenticates the webhooks of one service. It does no I/O.
type Provider interface {
	Info() Info
	// Envelope reads the headers of a request, before its signature is checked.
	Envelope(hook *trigger.Hook, header http.Header) Envelope
	// Verifier returns the check of a request against one secret.
	Verifier(hook *trigger.Hook, secret []byte, header http.Header, now time.Time) Verifier
}

// Translator is a Provider whose webhooks take the shared path to cards. It does no I/O.
type Translator interface {
	Provider
	// Check normalizes a hook's spec in place and returns its faults. Server is already set if Info has
	// a default, and fields that only GitHub has are already rejected.
	Check(spec *trigger.HookSpec) []tracker.FieldError
	// Parse translates a request with a valid signature. An error rejects it with the status 400, so it
	// must not repeat the body.
	Parse(hook *trigger.Hook, header http.Header, body []byte, now time.Time) (*Delivery, error)
}

// Tracker is a Translator with an API. Only its hooks can have a token.
type Tracker interface {
	Translator
	// Client returns a client for one poll, row or check. It sends no request yet.
	Client(conn Conn) Client
}

// Info describes a provider.
type Info struct {
	// Capabilities is trackercap.Of(Name).
	trackercap.Capabilities
	// Name is the value of a hook's provider field.
	Name string
	// Title is that name as people write it. pkg/tracker, which can't ask a provider, derives the same.
	Title string
	// TokenEnvs are the variables in which commands look for a token. The first is the provider's own.
	TokenEnvs []string
	// Server is the default of a hook's server field.
	Server string
	// Accepted is the HTTP status for a delivery that was not rejected; 202 if 0.
	Accepted int
	// Keys is set if issues have names such as ENG-1.
	Keys bool
	// Pulls is set if the service hosts pull requests, and reports their feedback.
	Pulls bool
	// Trash is set if a deleted issue can be restored.
	Trash bool
	// DisplayNames is set if people may be known by their full names instead of logins.
	DisplayNames bool
	// Planning lists the planning fields that issues can have.
	Planning []string
	// SilentDue is set if changing a due date sends no webhook.
	SilentDue bool
	// Outsiders says what people without access can do.
	Outsiders OutsiderRights
	// Forge is zero unless the provider is a Forge.
	Forge ForgeInfo
}

// OutsiderRights says what a tracker lets outsiders do, besides opening issues with labels and assignees,
// changing their own, and commenting.
type OutsiderRights struct {
	// ChooseColumn is set if they can choose the status of an issue, for example in its form.
	ChooseColumn bool
	// ChangeOthers is set if they can change other people's issues. Otherwise such a change proves access.
	ChangeOthers bool
}

// Envelope is what the headers of a request say.
type Envelope struct {
	// Event and ID are shown in the hook's deliveries. Webhook is the sender's id of the webhook, or 0.
	Event, ID string
	Webhook   int64
	// Limit is the size of the largest body, and Keep how much of it is needed. If Limit is 0, both are
	// BodyMaxBytes.
	Keep, Limit int64
}

// BodyMaxBytes is the default limit of a webhook's body.
const BodyMaxBytes = 4 << 20

// Verifier receives a body as a stream.
type Verifier interface {
	io.Writer
	// Verify returns why the request is rejected with the status 401, or nil.
	Verify() error
}

// HMAC returns a Verifier for a header that has a prefix and the body's HMAC-SHA256 in hex.
func HMAC(hook *trigger.Hook, secret []byte, header http.Header, name, prefix string) Verifier {
	mismatch := errors.New(name + " does not match: " + hook.Title() + " and the connection need the same secret")
	return &hmacVerifier{hmac.New(sha256.New, secret), prefix, header.Get(name), mismatch}
}

type hmacVerifier struct {
	hash.Hash
	prefix, signature string
	mismatch          error
}

func (v *hmacVerifier) Verify() error {
	if !hmac.Equal([]byte(v.prefix+hex.EncodeToString(v.Sum(nil))), []byte(v.signature)) {
		return v.mismatch
	}
	return nil
}

// Delivery is a translated webhook.
type Delivery struct {
	// ID and Event replace those of the Envelope if they are set. A delivery counts once per ID.
	ID, Event string
	// Content is compared with that of an earlier delivery with the same ID, and a difference is rejected.
	// It is the body if nil. Set it if retries differ from the first attempt.
	Content []byte
	// Ignored says why the delivery changes nothing.
	Ignored string
	// Response, if set, is sent as the JSON body of the response, with the status 200.
	Response []byte
	// Reports are applied before the response. One that needs Client.Trust, or whose order is in doubt, becomes a row.
	Reports []Report
	// LookUp lists issues for Client.Read, which a row calls. It needs hook.HasToken.
	LookUp []tracker.External
	// Sender is the login of who made the change, and Issue the webhook's snapshot, if it has one. With them, a
	// look-up tells which of its events get the webhook's payload.
	Sender string
	Issue  *Issue
	// Commits lists commits whose pull requests a row reads. It needs a PullReader.
	Commits []Commit
	// Custom, if set, takes the place of Reports and LookUp.
	Custom *Custom
}

// Custom is the custom event of a delivery.
type Custom struct {
	Event trigger.CustomEvent
	Actor tracker.Actor
	// Comment, if set, is also added to the event's card.
	Comment string
	// OnlyIfWanted is set for an event that was not addressed to triggerd, as in engine.SendParams.
	OnlyIfWanted bool
	// Each, if set, is sent in place of Event: the request has an event for each item of a list.
	Each []trigger.CustomEvent
	// Hashed says that the ids are hashes of the events' content, because the sender gives none.
	Hashed bool
	// Request, if set, is a hash of the request. The ids of its events are then hashes too, which a state that returns
	// repeats.
	Request string
	// Invalid is the error of an item that is missing in Each. It rejects the request after Each was sent.
	Invalid error
}

// Client calls a tracker's API for one hook. Its errors are *trigger.LaunchError values, as Conn.Do
// returns them: callers retry, back off and wait for rate limits accordingly.
type Client interface {
	// Connect checks the token, the repositories and the webhooks.
	Connect(ctx context.Context, setup Setup) []Step
	Reader
	Inventory
	Writer
}

// IssueReader reads single issues, for look-ups.
type IssueReader interface {
	// Read returns an issue or pull request, with its history and comments from since on. The report is
	// nil if there is no such issue. It is returned with an error if it lacks an optional part, such as
	// the blockers.
	Read(ctx context.Context, issue *tracker.External, since time.Time) (*Report, error)
	// BlockersOf returns the blockers of an issue; nil if they are unknown.
	BlockersOf(ctx context.Context, issue *tracker.External) ([]Blocker, error)
}

// Reader reads issues, for polls and look-ups.
type Reader interface {
	IssueReader
	// Statuses returns the statuses that are the board's columns, in order; nil if there are none.
	Statuses(ctx context.Context) ([]Status, error)
	// Changed returns the next page of what has changed in one of the hook's repositories.
	Changed(ctx context.Context, q Query) (Page, error)
	// Blockers returns Report.Blockers for each issue. It is polled, because a new blocker neither sends a
	// webhook nor counts as a change.
	Blockers(ctx context.Context, issues []*tracker.External) ([][]string, error)
	// Trust looks up a person's access. After a permanent error, account.Presumed applies.
	Trust(ctx context.Context, account tracker.Account) (tracker.Trust, error)
}

// Renamer is an optional interface of a Client whose repositories can be renamed.
type Renamer interface {
	// Renamed returns the name to which a repository's earlier name redirects; "" if it does not.
	Renamed(ctx context.Context, repo string) (string, error)
}

// LabelMapper is an optional interface of a Client whose statuses are labels.
type LabelMapper interface {
	// StatusLabels returns trigger.HookFollow.StatusLabels for the latest result of Statuses.
	StatusLabels() map[string]string
}

// Query asks for the changes in one entry of a hook's repositories.
type Query struct {
	Repository string
	// Cursor is that of the previous Page. If it is empty, the import begins: list all open issues, and
	// everything that has changed since Since.
	Cursor string
	// Since is when the repository was connected. Earlier history is not needed, and fires nothing.
	Since time.Time
	// OnlyPulls leaves out the issues.
	OnlyPulls bool
	// SkipImport makes an empty Cursor list only what has changed since Since.
	SkipImport bool
}

// Page is a part of what has changed. Reports may repeat, so let polls overlap, as Cursor does.
type Page struct {
	// Reports have snapshots with their histories. Read the snapshot first.
	Reports []Report
	// LookUp lists the changed issues that could not be read with the page. Read is called for each.
	LookUp []tracker.External
	// Cursor is stored once the reports are applied. It must not be empty.
	Cursor string
	// More is set if the next page can be read at once.
	More bool
	// NewsSince, unless it is zero, is a time from which on all changes have followed the previous poll. It replaces a
	// later Query.Since, which was ahead of the tracker's clock.
	NewsSince time.Time
	// Remaining is about how many issues the later pages have; 0 if the tracker does not say.
	Remaining int
}

// Start returns from when on the page's changes are news.
func (p *Page) Start(q Query) time.Time {
	if p.NewsSince.IsZero() || p.NewsSince.After(q.Since) {
		return q.Since
	}
	return p.NewsSince
}

// Writer changes issues. Each call may be repeated.
type Writer interface {
	// Write makes one change. A change that the issue already has is a success.
	Write(ctx context.Context, issue *tracker.External, w Write) (Written, error)
	// CreateComment and EditComment post Markdown, and FindComment finds a comment whose response was
	// lost. Its id is empty if there is none.
	CreateComment(ctx context.Context, issue *tracker.External, p Post) (id string, err error)
	EditComment(ctx context.Context, issue *tracker.External, id string, p Post) error
	FindComment(ctx context.Context, issue *tracker.External, p Post, since time.Time) (id string, err error)
}

// ErrNoComments is the Cause of a Writer's error if the issue is locked. That is no failure.
var ErrNoComments = errors.New("the issue accepts no comments")

// The fields that a Write can name.
const (
	WriteStatus   = editplan.WriteStatus
	WriteState    = editplan.WriteState
	WriteLabel    = editplan.WriteLabel
	WriteAssignee = editplan.WriteAssignee
	WriteLock     = editplan.WriteLock
)

// StateNotPlanned is the state of an issue that is closed as not planned. Only GitHub records that, and not for a pull request.
const StateNotPlanned = editplan.StateNotPlanned

// Write is a change of a card that its issue lacks.
type Write = editplan.Write

// Written is the result of a Write.
type Written struct {
	// At is when the change was made, by the tracker's clock and as precise as Issue.UpdatedAt.
	At time.Time
	// Added is the label or assignee that was added, as snapshots have it.
	Added Named
	// Replaced are the labels or assignees that had to make room for Added, because the issue can have only one of them.
	Replaced []Named
}

// Post is a comment of triggerd.
type Post struct {
	// Key is 24 hex digits that identify the comment. Text ends with Marker(Key).
	Key, Text string
}

// Marker returns the last line of triggerd's own comment.
func Marker(key string) string { return marker.Of(key) }

// Field is a field of a webhook that may be null, and so empty, or absent, and so unknown.
type Field[T any] struct {
	Present bool
	Value   T
}

// UnmarshalJSON implements json.Unmarshaler.
func (f *Field[T]) UnmarshalJSON(data []byte) error {
	f.Present = true
	return json.Unmarshal(data, &f.Value)
}
