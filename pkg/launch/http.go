// Package launch sends launches to bots.
//
// The messages of this package's errors are stored on rows and logged. So they contain nothing
// from a bot's answer, and no path or query of a URL: both can contain secrets. What a bot says
// when it refuses a launch is apart from them, and only stored. So is the record of a request.
//
// This package is meant for import; see docs/embedding.md.
package launch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/rest"
	"github.com/triggerd/triggerd/internal/base/signature"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// HTTPTimeoutDefault limits one request, from connecting to the end of the answer.
	HTTPTimeoutDefault = 30 * time.Second
	// userAgentDefault is the User-Agent of launches.
	userAgentDefault = "triggerd"
	// answerMaxBytes is how much of a refusal's body is read. The rest is ignored.
	answerMaxBytes = 64 << 10
	// successMaxBytes is how much of a 2xx is read. A service may repeat the request, which has up
	// to 1 MiB.
	successMaxBytes = 2 << 20

	connectTimeout = 10 * time.Second
	// drainTimeout limits how long the body of a refusal is read. A connection can be
	// reused only after its last answer was read.
	drainTimeout = time.Second
	// idleTimeout closes idle connections before the bot does. Common servers (Node,
	// uvicorn, Apache) close them after 5 s. A request that is sent at that moment gets
	// no answer, which costs the launch an attempt.
	idleTimeout = 4 * time.Second
	// idlePerHost is how many launches a replica has in flight by default.
	idlePerHost = 64
)

// These headers are sent in addition to those of Standard Webhooks.
const (
	HeaderIdempotencyKey = signature.HeaderIdempotencyKey
	HeaderAttempt        = "Triggerd-Attempt"
	HeaderGeneration     = "Triggerd-Generation"
	// HeaderTest is "true" in a test launch, and absent in others.
	HeaderTest = "Triggerd-Test"
	// headerTraceParent is sent if the launch is part of a trace.
	headerTraceParent = "Traceparent"
)

// HTTPParams configures an HTTP launcher. The zero value works.
type HTTPParams struct {
	// Timeout limits one request. The default is HTTPTimeoutDefault.
	Timeout time.Duration
	// UserAgent is the User-Agent header, such as "triggerd/1.2.3". The default is
	// "triggerd".
	UserAgent string
	// Networks are the networks that bots may be in, besides public addresses.
	// Link-local addresses are allowed only by a network that is link-local itself.
	Networks []netip.Prefix
	// MemberNetworks replace Networks for the bots of members.
	MemberNetworks []netip.Prefix
}

// HTTP launches bots with a request, by default a JSON POST. It is signed as Standard Webhooks describes, unless
// the bot's URL or headers send the secret instead. Each call
// of Launch sends at most one request: redirects are not followed, and a request is not
// repeated when its connection breaks (W8, unsafe bots).
//
// A bot must be at a public address, or in one of Networks. This is checked when
// connecting to it. Proxies are taken from the environment (HTTPS_PROXY, HTTP_PROXY,
// NO_PROXY), except for loopback addresses; a proxy decides itself what it connects to.
//
// HTTP is safe for concurrent use. Close drops its idle connections.
type HTTP struct {
	timeout    time.Duration
	userAgent  string
	networks   []netip.Prefix
	interfaces func() ([]net.Addr, error) // returns this host's addresses
	proxy      func(*http.Request) (*url.URL, error)
	transport  *http.Transport
	now        func() time.Time
	// members sends to the bots of members. It shares no connection, because addresses are checked when connecting.
	members *HTTP
	// forMembers is set in that sender.
	forMembers bool
}

var _ trigger.Launcher = (*HTTP)(nil)

// NewHTTP returns a launcher.
func NewHTTP(params HTTPParams) *HTTP {
	h := newSender(params)
	params.Networks = params.MemberNetworks
	h.members = newSender(params)
	h.members.forMembers = true
	return h
}

func newSender(params HTTPParams) *HTTP {
	h := &HTTP{
		timeout: params.Timeout, userAgent: cmp.Or(params.UserAgent, userAgentDefault), networks: params.Networks,
		interfaces: net.InterfaceAddrs, proxy: http.ProxyFromEnvironment, now: time.Now,
	}
	if h.timeout <= 0 {
		h.timeout = HTTPTimeoutDefault
	}
	// Only HTTP/1. HTTP/2 repeats requests by itself, and shares one connection among
	// all launches to a bot, which all wait if that connection hangs.
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	// The number of connections per host is not limited, because the worker's slots
	// limit it, and waiting for a connection would count against the request's timeout.
	// Dialing needs its own timeout: the transport can go on dialing after the request
	// has ended.
	h.transport = &http.Transport{
		Proxy:                  func(r *http.Request) (*url.URL, error) { return proxyOf(r.Context()), nil },
		OnProxyConnectResponse: checkProxyAnswer,
		DialContext:            (&net.Dialer{Timeout: min(connectTimeout, h.timeout), ControlContext: h.control}).DialContext,
		TLSHandshakeTimeout:    min(connectTimeout, h.timeout),
		Protocols:              &protocols,
		MaxIdleConns:           4 * idlePerHost,
		MaxIdleConnsPerHost:    idlePerHost,
		IdleConnTimeout:        idleTimeout,
		MaxResponseHeaderBytes: 64 << 10,
		DisableCompression:     true, // so that answerMaxBytes limits what is received, too
	}
	return h
}

// Close drops idle connections. Connections in use are closed after their request.
func (h *HTTP) Close() {
	h.transport.CloseIdleConnections()
	h.members.transport.CloseIdleConnections()
}

// Launch sends one request and judges the answer:
//
//   - 2xx and the bot's answer.statuses are a success, whatever the body is.
//   - Any other 3xx is a permanent error, and so is 4xx except for 408, 425 and 429.
//   - Everything else can be retried, also when there is no answer.
//
// r.Judge can say that such a success refuses the launch, which is a permanent error then.
//
// Each error is a *trigger.LaunchError. Its Definite is set if the bot certainly did
// not accept the launch: the request could not be built, ctx had ended before, there
// was no connection, or the answer was a 4xx or 503. Without an answer, a request that
// had a connection may have arrived (W8, unsafe bots).
func (h *HTTP) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if err := ctx.Err(); err != nil {
		return trigger.Launched{}, &trigger.LaunchError{
			Message: fmt.Sprintf("launch %s not sent: %s", r.Key, err), Definite: true, Cause: err,
		}
	}
	req, err := h.request(r)
	if err != nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: err.Error(), Permanent: true, Definite: true}
	}
	began := time.Now()
	got := h.deliver(ctx, req, &r)
	if r.Record != nil {
		r.Record(record(&r, req.Header, &got, time.Since(began)))
	}
	if got.failed != nil {
		got.failed.Host = req.URL.Host
		return trigger.Launched{}, got.failed
	}
	return got.run, nil
}

// delivery is the result of one request.
type delivery struct {
	status int // 0 without a response
	body   []byte
	broken bool // the body could not be read to its end
	run    trigger.Launched
	failed *trigger.LaunchError
}

// deliver sends the request of a launch, and judges the response.
func (h *HTTP) deliver(ctx context.Context, req *http.Request, r *trigger.LaunchRequest) delivery {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	resp, failed := h.senderFor(&r.Bot).send(req.WithContext(ctx))
	if failed != nil {
		failed.Message = receiverAt(&r.Bot, req.URL.Host) + ": " + failed.Message
		return delivery{failed: failed}
	}
	defer func() { _ = resp.Body.Close() }()
	limit := int64(successMaxBytes)
	counts := r.Bot.Answer.Counts(resp.StatusCode)
	if !counts {
		limit = answerMaxBytes
		// The connection can only be reused once the body was read.
		defer time.AfterFunc(drainTimeout, cancel).Stop()
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, limit))
	got := delivery{status: resp.StatusCode, body: body, broken: err != nil}
	if got.broken {
		body = nil
	}
	accepted, run, unclear := judge(resp.StatusCode, body, r)
	if accepted {
		got.run = run
		return got
	}
	if unclear != nil && len(body) == successMaxBytes {
		unclear = fmt.Errorf("only the first %d MiB of the response are read, and %w", successMaxBytes>>20, unclear)
	}
	refused := h.answerError(receiverAt(&r.Bot, req.URL.Host), resp, counts, unclear)
	refused.MemberMessage = memberMessage(resp.StatusCode, body, r)
	refused.Said = cmp.Or(said(resp.Header, body, r), refused.MemberMessage)
	if !counts && resp.StatusCode/100 == 3 {
		explainRedirect(refused, resp, r)
	}
	got.failed = refused
	return got
}

// explainRedirect adds the other remedy, and where the redirect leads. It omits the path, which may have a secret.
func explainRedirect(refused *trigger.LaunchError, resp *http.Response, r *trigger.LaunchRequest) {
	if r.Bot.KindOf() == trigger.BotHTTP {
		refused.Message += fmt.Sprintf(", or add %d to answer.statuses if it means success", resp.StatusCode)
	}
	if target, err := resp.Location(); err == nil && refused.Said == "" {
		refused.Said = Excerpt("redirects to a path on "+target.Scheme+"://"+target.Host, r)
	}
}

// TypeTest is the type of a launch by which a person tries whether a bot answers. The bot starts
// nothing.
const TypeTest = signature.TypeTest

type stopBody struct {
	Type     string `json:"type"`
	EffectID string `json:"effect_id"`
	RunID    string `json:"run_id,omitempty"`
}

// Stop implements trigger.Stopper: it sends one request to the bot's stop_url, with the headers and
// the signature of launches.
func (h *HTTP) Stop(ctx context.Context, r trigger.LaunchRequest) error {
	body, err := json.Marshal(stopBody{signature.TypeStop, r.EffectID, r.RunID})
	if err != nil {
		return err
	}
	ofMembers := r.Bot.OfMembers()
	r.Key, r.Body, r.Bot = r.Key+signature.StopKeySuffix, string(body), trigger.BotSpec{URL: r.Bot.StopURL, Headers: r.Bot.Headers}
	r.Bot.SetOfMembers(ofMembers)
	if len(r.Secret) == 0 {
		r.Bot.Body = trigger.Template(body) // a bot whose secret is optional gets its stops unsigned too
	}
	_, err = h.Launch(ctx, r)
	return err
}

// request builds the HTTP request of a launch. Its errors contain no secret.
func (h *HTTP) request(r trigger.LaunchRequest) (*http.Request, error) {
	use := SecretOf(&r.Bot)
	u, err := launchURL(&r)
	switch {
	case len(r.Secret) == 0 && (use == SecretSigns || use == SecretSent):
		return nil, errors.New("the bot has no secret")
	case err != nil:
		return nil, fmt.Errorf("the bot's %w", err)
	case !headerSafe(r.Key):
		return nil, fmt.Errorf("idempotency key %q can't be sent in a header: it must be printable ASCII without spaces", r.Key)
	case r.Body == "" && r.Bot.SendsBody():
		return nil, errors.New("the launch has no body")
	}
	header := http.Header{}
	header.Set("Content-Type", "application/json")
	if _, ok := r.Bot.Body.Text(); ok {
		header.Set("Content-Type", "text/plain; charset=utf-8")
	}
	var encoding []string
	if !r.Bot.SendsBody() {
		// The request keeps an empty reader, because net/http repeats one without a body if its connection
		// breaks (W8, unsafe bots). This encoding adds no header for that reader.
		r.Body = ""
		encoding = []string{"identity"}
		header.Del("Content-Type")
	}
	if r.Test {
		header.Set(HeaderTest, "true")
	}
	header.Set("Accept", "application/json")
	header.Set(HeaderIdempotencyKey, r.Key)
	header.Set(HeaderAttempt, strconv.Itoa(r.Attempt))
	header.Set(HeaderGeneration, strconv.Itoa(r.Generation))
	if parent := tracker.ParseTraceParent(r.TraceParent); parent != "" {
		header.Set(headerTraceParent, parent)
	}
	for name, value := range r.Bot.Headers {
		header.Set(name, botcheck.WithSecret(value, r.Secret))
	}
	if use == SecretSigns || use == SecretOptional && len(r.Secret) > 0 {
		if err := h.sign(header, &r); err != nil {
			return nil, fmt.Errorf("the bot's %w", err)
		}
	}
	return &http.Request{
		Method: r.Bot.MethodOf(), URL: u, Host: u.Host, Header: header, TransferEncoding: encoding,
		Body: io.NopCloser(strings.NewReader(r.Body)), ContentLength: int64(len(r.Body)),
	}, nil
}

// sign sets the headers of Standard Webhooks. While the secret is rotated, both sign.
func (h *HTTP) sign(header http.Header, r *trigger.LaunchRequest) error {
	timestamp := strconv.FormatInt(h.now().Unix(), 10)
	var signatures []string
	for _, secret := range [][]byte{r.Secret, r.NextSecret} {
		if len(secret) == 0 {
			continue
		}
		key, err := ParseSecret(string(secret))
		if err != nil {
			return err
		}
		signatures = append(signatures, signature.Sign(key, r.Key, timestamp, []byte(r.Body)))
	}
	header.Set(signature.HeaderWebhookID, r.Key)
	header.Set(signature.HeaderWebhookTimestamp, timestamp)
	header.Set(HeaderWebhookSignature, strings.Join(signatures, " "))
	return nil
}

func headerSafe(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r >= 0x7f })
}

// judge says whether an answer accepts the launch, and what it tells of the run. The error says
// that a 2xx can't be understood.
func judge(status int, body []byte, r *trigger.LaunchRequest) (accepted bool, run trigger.Launched, err error) {
	accepted = r.Bot.Answer.Counts(status)
	if accepted && r.Judge != nil {
		accepted, run, err = r.Judge(status, body)
	}
	told := answered(body)
	runID := cmp.Or(run.RunID, told.RunID)
	page := cmp.Or(run.URL, told.URL)
	isService := r.Bot.Body != "" || (r.Bot.HasOwnRequestLine() && !r.Bot.Reports)
	if r.Judge != nil || isService { // its states mean something else
		told = run
	}
	told.RunID = runID
	told.URL = page
	return accepted, withoutSecrets(told, r), err
}

// answerError returns the error for an answer that does not accept the launch (W5, retries). Of
// the 5xx statuses only 503 means that the bot did not accept the launch: a 502 or 504 comes
// from a gateway that may have forwarded it (W8, unsafe bots). counts is set for a status that
// counts like 2xx, and unclear if such a response can't be understood.
func (h *HTTP) answerError(receiver string, resp *http.Response, counts bool, unclear error) *trigger.LaunchError {
	code := resp.StatusCode
	le := &trigger.LaunchError{
		// StatusText is Go's text. The answer's own reason phrase could contain anything.
		Message:  strings.TrimSpace(fmt.Sprintf("%s returned %d %s", receiver, code, http.StatusText(code))),
		Definite: code/100 == 4 || code == http.StatusServiceUnavailable,
		Status:   code,
	}
	switch {
	case unclear != nil:
		le.Definite = false
		le.Message += ", but " + unclear.Error()
	case counts:
		le.Permanent, le.Definite = true, true
		le.Message += ", but answer.accepted is false for this response"
	case code/100 == 3:
		le.Permanent = true
		le.Message += ": redirects are not followed; correct the URL"
	case code/100 == 4 && code != http.StatusRequestTimeout && code != http.StatusTooEarly && code != http.StatusTooManyRequests:
		le.Permanent = true
	default:
		// Statuses outside 100 to 599 count as 5xx (RFC 9110, section 15).
		le.RetryAfter = h.retryAfter(resp.Header)
		le.Busy = code == http.StatusTooManyRequests || code == http.StatusServiceUnavailable && le.RetryAfter > 0
	}
	return le
}

// retryAfter returns the time in the Retry-After header, or 0 if it is missing, malformed or in the past.
func (h *HTTP) retryAfter(header http.Header) time.Duration {
	wait, _ := rest.RetryAfter(header, h.now())
	return wait
}
