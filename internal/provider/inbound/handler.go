// Package inbound brings what a provider reports to the cards: it authenticates and records webhooks,
// retries those that need a look-up as rows, and polls (ADR 33).
package inbound

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"
	"golang.org/x/sync/semaphore"

	"github.com/triggerd/triggerd/internal/base/admit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/engine/pace"
	"github.com/triggerd/triggerd/internal/model/format1"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// deliveryTimeout limits a delivery from its headers to the answer. Senders give up
	// after 5 to 10 s.
	deliveryTimeout = 8 * time.Second
	// bodiesMax limits the memory for large bodies of all deliveries in flight. Everyone
	// who knows a hook's path can send one, because the signature is checked at the end.
	bodiesMax = 64 << 20
	// smallBody is the largest body that does not count towards bodiesMax. Its memory
	// grows only with the bytes that arrive.
	smallBody = 64 << 10
	// unsignedLogged is how many lines are logged in a minute about deliveries without a
	// valid signature.
	unsignedLogged = 20
)

// Route is the path of a hook.
const Route = "/v1/tenants/{tenant}/hooks/{hook}"

// Params has what a Handler needs.
type Params struct {
	Cards
	Sealer trigger.Sealer
	Logger zerolog.Logger
	// Transport sends requests to trackers: a launch.HTTP.
	Transport http.RoundTripper
	// Trust, if set, looks up the access of people.
	Trust trigger.TrustChecker
	// Wake wakes the worker whose trigger.Outward calls Handler.Resume. Without it, look-ups are made
	// before the response.
	Wake func()
	// Receive translates the deliveries of providers that are no provider.Translator, and passes them to a Feed.
	Receive func(context.Context, *Request) (*Answer, error)
	// OwnReader reads the issues of those providers.
	OwnReader func(*trigger.Hook) provider.IssueReader
	// Tracer, if set, makes a span for each signed delivery.
	Tracer trace.TracerProvider
}

// Handler takes deliveries. Start lets it write the list of the latest ones.
type Handler struct {
	Params
	*latest
	bodies   *semaphore.Weighted // limits the memory for large deliveries in flight
	unsigned zerolog.Sampler     // limits the log lines about unsigned deliveries
	// No place is held while a body is read, so slow senders can't keep signed deliveries out.
	lookups, signed admit.Gate

	pacers      cache.Map[trigger.Key, *pace.Pacer]     // by hook and revision
	clocks      cache.Map[trigger.Key, *provider.Clock] // likewise
	interrupted InterruptedFiles

	arriving sync.Mutex
	arrived  time.Time // the latest result of arrival
}

// pacersMax is for how many hooks a replica remembers the rate limits and the clocks.
const pacersMax = 10_000

// New returns a handler for Route.
func New(p Params) *Handler {
	h := &Handler{
		Params: p, latest: newLatest(p.Store, p.Logger), bodies: semaphore.NewWeighted(bodiesMax),
		unsigned: &zerolog.BurstSampler{Burst: unsignedLogged, Period: time.Minute},
	}
	if p.Labels == nil && p.Transport != nil {
		h.Labels = trackerLabels{h}
	}
	return h
}

// Answer is the answer to a delivery.
type Answer struct {
	// Status is "pong", "accepted", "duplicate" or "ignored".
	Status string `json:"status"`
	// Reason says why a delivery was ignored.
	Reason string `json:"reason,omitempty"`
	CardID string `json:"card_id,omitempty"`
	// Event is the kind of the event that the delivery made, if any.
	Event string `json:"event,omitempty"`
	// Seq is the event's number in the log. It is missing if the event is not in the
	// log yet.
	Seq int64 `json:"seq,omitempty"`
	// Effect is the id of the row that applies the delivery after a look-up.
	Effect string `json:"effect,omitempty"`
}

// Rejection is the response to a delivery that was not accepted.
type Rejection struct {
	Status int
	Why    string
	Field  *tracker.FieldError // what does not fit on a card
	Cause  error
}

func (r *Rejection) Error() string {
	if r.Field != nil {
		return r.Why + ": " + r.Field.Error()
	}
	return r.Why
}

func (r *Rejection) Unwrap() error { return r.Cause }

var (
	errNotStored  = &Rejection{Status: http.StatusServiceUnavailable, Why: "the delivery could not be stored; redeliver it"}
	errOverloaded = &Rejection{Status: http.StatusServiceUnavailable, Why: "the server was overloaded; redeliver it"}
)

// Ignored returns the response to a delivery that changes nothing.
func Ignored(why string) (*Answer, error) { return &Answer{Status: "ignored", Reason: why}, nil }

// Request is a delivery with a valid signature.
type Request struct {
	Hook *trigger.Hook
	provider.Envelope
	// Header is nil in a row.
	Header http.Header
	Body   []byte
	Log    zerolog.Logger
	// MayCall is set if the tracker may be called. Otherwise, leave that to Handler.Defer.
	MayCall bool
	// Retry is set if a row has failed before. Its look-ups then do without optional parts that still fail.
	Retry bool
	// Action and Repository are shown in the hook's deliveries.
	Action, Repository string

	signed   bool   // its signature was found valid
	accepted int    // the HTTP status of success
	response []byte // replaces the Answer

	secrets [][]byte         // the hook's, which no payload may have
	omitted tracker.Omission // why its events lack its payload
}

// NotStored rejects the delivery because the store, or in a row the tracker, has failed.
func (d *Request) NotStored(err error) error {
	d.Log.Warn().Err(err).Msg("hook: the delivery could not be stored")
	rejection := Rejection{Status: http.StatusServiceUnavailable, Why: "the delivery could not be stored, but the write may still apply; redeliver it", Cause: err}
	if errors.Is(err, tracker.ErrPendingFull) {
		rejection.Why = tracker.ErrPendingFull.Error() + "; redeliver it"
	}
	return &rejection
}

// Unfit rejects a delivery because no card can have what its issue has.
func Unfit(field *tracker.FieldError) error {
	return &Rejection{Status: http.StatusUnprocessableEntity, Why: "the issue does not fit on a card", Field: field}
}

// hook returns the hook that a URL names. URLs from format 1 end in the hook's UUID.
func (h *Handler) hook(ctx context.Context, tenantID, name string) (*trigger.Hook, error) {
	if format1.IsUUID(name) {
		hooks, err := h.Store.Hooks().List(ctx, tenantID)
		if err != nil {
			return nil, err
		}
		for i := range hooks {
			if format1.UUID(hooks[i].ID) == name {
				return &hooks[i], nil
			}
		}
	}
	return h.Store.Hooks().Get(ctx, tenantID, name)
}

// ServeHTTP handles a delivery. It reports success only after the delivery was stored.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	tenantID, hookID := r.PathValue("tenant"), r.PathValue("hook")
	d := &Request{Header: r.Header, MayCall: h.Wake == nil, Log: h.Logger.With().Str("tenant", tenantID).Str("hook", hookID).Logger()}
	if !tracker.ValidID(tenantID) || !tracker.ValidName(hookID) {
		httpcall.WriteProblem(w, http.StatusNotFound, httpcall.NotFound)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), deliveryTimeout)
	defer cancel()
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(deliveryTimeout)) // fails in tests with a ResponseRecorder only
	leave, ok := h.lookups.Enter(ctx, tenantID)
	if !ok {
		httpcall.WriteOverloaded(w)
		return
	}
	defer leave()
	hook, err := h.hook(ctx, tenantID, hookID)
	leave()
	if errors.Is(err, tracker.ErrNotFound) || err == nil && hook.IsSocket() && hook.Secret == "" {
		httpcall.WriteProblem(w, http.StatusNotFound, httpcall.NotFound)
		return
	}
	var answer *Answer
	if err != nil {
		d.Log.Warn().Err(err).Msg("hook: the hook could not be looked up")
		err = errNotStored
	} else {
		d.Hook = hook
		answer, err = h.take(w, r.WithContext(ctx), d)
		h.note(hook, d.summary(answer, err))
	}
	status := d.status(answer, err)
	switch rejection, _ := errors.AsType[*Rejection](err); {
	case err == nil && d.response != nil:
		httpcall.WriteJSON(w, status, json.RawMessage(d.response))
	case err == nil:
		httpcall.WriteJSON(w, status, answer)
	case errors.Is(err, errOverloaded):
		httpcall.WriteOverloaded(w)
	case rejection != nil && rejection.Field != nil:
		httpcall.WriteProblem(w, status, rejection.Why, rejection.Field)
	default:
		httpcall.WriteProblem(w, status, err.Error())
	}
}

// status returns the HTTP status of a response.
func (d *Request) status(answer *Answer, err error) int {
	switch rejection, rejected := errors.AsType[*Rejection](err); {
	case rejected:
		return rejection.Status
	case err != nil:
		return http.StatusBadRequest // the body is not a delivery
	case answer.Status == "pong" || d.response != nil:
		return http.StatusOK
	}
	return cmp.Or(d.accepted, http.StatusAccepted)
}

// take reads a delivery, checks its signature, and handles it.
func (h *Handler) take(w http.ResponseWriter, r *http.Request, d *Request) (answer *Answer, err error) {
	p := providers.Of(&d.Hook.HookSpec)
	translator, translates := p.(provider.Translator)
	if p == nil || !translates && h.Receive == nil {
		return nil, errNotStored // another replica knows the provider
	}
	d.accepted = p.Info().Accepted
	if d.Envelope = p.Envelope(d.Hook, r.Header); d.Limit == 0 {
		d.Keep = provider.BodyMaxBytes
		d.Limit = provider.BodyMaxBytes
	}
	if headerForm.MatchString(d.ID) {
		d.Log = d.Log.With().Str("delivery", d.ID).Logger()
	}
	unsigned := d.Log.Sample(h.unsigned)
	openErr := h.openSecrets(d)
	body := &keptBody{keep: d.Keep, bodies: h.bodies}
	defer body.release()
	verifiers, err := body.read(w, r, d.Limit, func() []provider.Verifier { return h.verifiers(p, d) })
	if errors.Is(err, errNoRoom) {
		unsigned.Warn().Msg("hook: too many large deliveries at the same time")
		return nil, errNotStored
	}
	if err != nil {
		return nil, err
	}
	d.Body = body.kept.Bytes()
	if mismatch := verify(verifiers); mismatch != nil {
		if openErr != nil {
			unsigned.Warn().Err(openErr).Msg("hook: the hook's secret could not be opened")
			return nil, errNotStored
		}
		unsigned.Info().Msg("hook: bad signature")
		return nil, &Rejection{Status: http.StatusUnauthorized, Why: mismatch.Error()}
	}
	d.signed = true
	ctx, end := httpcall.Trace(r, h.Tracer, r.Method, Route)
	defer func() { end(d.status(answer, err)) }()
	leave, ok := h.signed.Enter(ctx, d.Hook.TenantID)
	if !ok {
		return nil, errOverloaded
	}
	defer leave()
	if d.Hook.Payload {
		webhook := trigger.NewWebhook(d.Body, d.secrets...)
		d.omitted = webhook.Omitted
		ctx = tracker.WithWebhook(ctx, webhook)
	}
	if translates {
		answer, err = h.translate(ctx, translator, d)
	} else {
		answer, err = h.Receive(ctx, d)
	}
	if err != nil {
		return nil, err
	}
	return answer, h.confirmUnchanged(ctx, d, answer)
}

// confirmUnchanged rejects a delivery that may have written nothing, unless the store can confirm writes. Otherwise
// the delivery may have been compared with a card that an unconfirmed write has changed (E1).
func (h *Handler) confirmUnchanged(ctx context.Context, d *Request, answer *Answer) error {
	wrote := answer.Status == trigger.DeliveryAccepted && (answer.Event != "" || answer.Effect != "")
	store := storeports.Of(h.Store).Majority
	if wrote || store == nil {
		return nil
	}
	if err := store.MajorityAwait(ctx, d.Hook.TenantID); err != nil {
		return d.NotStored(err)
	}
	return nil
}

// openSecrets opens each secret with which a delivery can be signed: the hook's
// secret, and the next one during a rotation. The error says which secrets can't be
// opened; the others are used all the same.
func (h *Handler) openSecrets(d *Request) (openErr error) {
	for _, sealed := range []trigger.Sealed{d.Hook.Secret, d.Hook.NextSecret} {
		if sealed == "" && d.secrets != nil {
			continue
		}
		secret, err := h.Sealer.Open(d.Hook.Owner(), sealed)
		if err == nil {
			d.secrets = append(d.secrets, secret)
		}
		openErr = errors.Join(openErr, err)
	}
	return openErr
}

// verifiers returns one for each opened secret.
func (h *Handler) verifiers(p provider.Provider, d *Request) (out []provider.Verifier) {
	for _, secret := range d.secrets {
		out = append(out, p.Verifier(d.Hook, secret, d.Header, h.Store.Now()))
	}
	return out
}

// verify returns nil if any of the verifiers accepts the body.
func verify(verifiers []provider.Verifier) error {
	err := errors.New("the hook has no secret")
	for _, v := range verifiers {
		if err = v.Verify(); err == nil {
			break
		}
	}
	return err
}

// textMax is the longest text of a delivery that is told to people, in bytes.
const textMax = 300

// headerForm matches the ids and event names that are recorded. Anybody can send others.
var headerForm = lazyregexp.MustCompile(`^[A-Za-z0-9_.:/-]{1,100}$`)

// summary says what became of the delivery, for people.
func (d *Request) summary(answer *Answer, err error) trigger.HookDelivery {
	out := trigger.HookDelivery{Webhook: d.Webhook, Status: trigger.DeliveryRefused, Repository: tracker.Clip(redact.OneLine(d.Repository), textMax)}
	if headerForm.MatchString(d.Event) {
		out.Event = d.Event
	}
	if headerForm.MatchString(d.ID) {
		out.ID = d.ID
	}
	if d.Action != "" {
		out.Event = tracker.Clip(redact.OneLine(out.Event+"."+d.Action), textMax)
	}
	if err != nil {
		out.Why = tracker.Clip(err.Error(), textMax)
		out.BadSignature = d.status(nil, err) == http.StatusUnauthorized
		out.Signed = d.signed
		return out
	}
	if out.Status, out.Why = answer.Status, answer.Reason; answer.Status == "pong" {
		out.Status = trigger.DeliveryAccepted
	}
	if answer.Status == trigger.DeliveryAccepted && d.omitted != "" {
		out.PayloadOmitted = true
		out.Why = trigger.OmissionText(d.omitted) + ": the change was applied, but its events have no event.data"
	}
	return out
}
