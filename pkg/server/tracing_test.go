package server

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/otlptest"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	callersTraceID = "0af7651916cd43dd8448eb211c80319c"
	callersSpan    = callersTraceID + "-b7ad6b7169203331"
	callersParent  = "00-" + callersSpan + "-01"
)

// traceBot is a bot that answers launches with the given statuses, and then with 200.
type traceBot struct {
	*httptest.Server
	got    chan *http.Request
	bodies chan string // the requests' bodies
}

// withBot makes the replica launch a real bot, whose URL contains a secret.
func withBot(t *testing.T, statuses ...int) (*traceBot, option) {
	t.Helper()
	bot := &traceBot{got: make(chan *http.Request, 100), bodies: make(chan string, 100)}
	answers := make(chan int, len(statuses))
	for _, s := range statuses {
		answers <- s
	}
	bot.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		select {
		case s := <-answers:
			w.WriteHeader(s)
		default:
			_, _ = io.WriteString(w, `{"run_id":"run-7"}`)
		}
		bot.bodies <- string(body)
		bot.got <- r
	}))
	t.Cleanup(bot.Close)
	launcher := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	t.Cleanup(launcher.Close)
	return bot, func(b *bundle, p *Params) {
		b.Launch = launcher.Launch
		p.Timing.RetryBase, p.Timing.RetryCap = time.Millisecond, time.Millisecond
		bots, err := b.Mem.Bots().Get(t.Context(), "acme", servertest.BotID)
		require.NoError(t, err)
		bots.URL, bots.Revision = bot.URL+"/launch/s3cret?token=s3cret", bots.Revision+1
		require.NoError(t, b.Mem.Bots().Save(t.Context(), bots))
	}
}

// withTracer makes the replica send its traces to a collector.
func withTracer(t *testing.T) (*otlptest.Collector, option) {
	t.Helper()
	c := otlptest.New(t)
	exporter, err := otlptracehttp.New(t.Context(), otlptracehttp.WithEndpointURL(c.URL+"/v1/traces"))
	require.NoError(t, err)
	provider := sdktrace.NewTracerProvider(sdktrace.WithSyncer(exporter))
	return c, func(_ *bundle, p *Params) { p.Tracer = provider }
}

// makeCard creates a card by the API, with these Traceparent headers, and returns its
// event.
func (b *bundle) makeCard(t *testing.T, token string, traceparent ...string) (event trigger.Event) {
	t.Helper()
	req := b.Request(t, token, http.MethodPost, "/v1/tenants/acme/cards", "", `{"board":"issues","column":"todo","title":"T"}`)
	req.Header["Traceparent"] = traceparent
	req.Header.Set("Tracestate", "vendor=s3cret")
	card := as[api.Card](t, 201, b.do(t, req))
	for _, e := range b.Events(t) {
		if e.CardID == card.ID {
			event = e
		}
	}
	require.NotZero(t, event.Seq)
	return event
}

func (b *bundle) rowOf(t *testing.T, e trigger.Event) *trigger.Effect {
	t.Helper()
	row, err := b.Mem.EffectGet(t.Context(), "acme", trigger.EffectID(e.ID(), "greet"))
	require.NoError(t, err)
	return row
}

// Without a tracer, the caller's trace is stored and sent to the bot unchanged. If the
// caller sends none, the bot gets none.
func TestTraceWithoutATracer(t *testing.T) {
	t.Parallel()
	bot, with := withBot(t)
	b := start(t, with)
	b.Subscribe(t)
	token := b.token(t, "")
	for name, c := range map[string]struct {
		sent []string
		kept string
	}{
		"the caller's":    {[]string{callersParent}, callersParent},
		"a later version": {[]string{"7f-" + callersSpan + "-01-more"}, callersParent},
		"none":            {nil, ""},
		"two":             {[]string{callersParent, callersParent}, ""},
		"10 kB":           {[]string{strings.Repeat("a", 10<<10)}, ""},
		"10 kB more":      {[]string{callersParent + strings.Repeat("0", 10<<10)}, ""},
		"wrong version":   {[]string{"ff" + callersParent[2:]}, ""},
		"no trace":        {[]string{"00-" + strings.Repeat("0", 32) + "-b7ad6b7169203331-01"}, ""},
		"no span":         {[]string{"00-" + callersTraceID + "-0000000000000000-01"}, ""},
		"capitals":        {[]string{strings.ToUpper(callersParent)}, ""},
	} {
		event := b.makeCard(t, token, c.sent...)
		require.Equal(t, c.kept, event.TraceParent, name)
		got, body := servertest.Recv(t, bot.got), servertest.Recv(t, bot.bodies)
		require.Equal(t, c.kept, got.Header.Get("Traceparent"), name)
		require.NotContains(t, got.Header, "Tracestate")
		require.NotContains(t, body, callersTraceID, "the body does not depend on the trace")
		require.NotContains(t, body, "traceparent")
		servertest.Recv(t, b.Settled)
		require.Equal(t, c.kept, b.rowOf(t, event).Event.TraceParent, name)
		shown := as[trigger.Event](t, 200, b.get(t, token, "/v1/tenants/acme/events/"+strconv.FormatInt(event.Seq, 10)))
		require.Equal(t, c.kept, shown.TraceParent, name)
	}
}

// With a tracer, the API call is a span, which the event stores. Each attempt to launch
// is a span of its own. It is a child of the call's span and linked to it, and its id
// is sent to the bot.
func TestTraceWithATracer(t *testing.T) {
	t.Parallel()
	bot, with := withBot(t, http.StatusBadGateway)
	collector, tracing := withTracer(t)
	b := start(t, with, tracing)
	b.Subscribe(t)
	token := b.token(t, "")
	event := b.makeCard(t, token, callersParent)
	call := collector.Await(t, "POST /v1/tenants/{tenant}/cards", 1)[0]
	require.Equal(t, callersSpan, call.Parent())
	require.Equal(t, "00-"+call.Self()+"-01", event.TraceParent, "the call's own span is kept")
	require.Equal(t, "SPAN_KIND_SERVER", call.GetKind().String())
	require.Equal(t, "201", call.Attributes()["http.response.status_code"])

	launches := collector.Await(t, "launch", 2)
	u, err := url.Parse(bot.URL)
	require.NoError(t, err)
	var bodies []string
	for i, span := range launches {
		got := servertest.Recv(t, bot.got)
		bodies = append(bodies, servertest.Recv(t, bot.bodies))
		require.Equal(t, "00-"+span.Self()+"-01", got.Header.Get("Traceparent"), "attempt %d", i)
		require.Equal(t, call.Self(), span.Parent())
		require.Equal(t, []string{call.Self()}, span.Links())
		require.Equal(t, "SPAN_KIND_CLIENT", span.GetKind().String())
		want := map[string]string{
			"triggerd.tenant": "acme", "triggerd.effect": trigger.EffectID(event.ID(), "greet"), "triggerd.subscription": "greet", "triggerd.bot": servertest.BotID,
			"triggerd.attempt": strconv.Itoa(i + 1), "triggerd.generation": "0", "http.request.method": "POST", "server.address": u.Hostname(), "server.port": u.Port(),
		}
		if i == 0 {
			want["error.type"], want["http.response.status_code"] = "502", "502"
			require.Equal(t, "STATUS_CODE_ERROR", span.GetStatus().GetCode().String())
			require.Contains(t, span.GetStatus().GetMessage(), "502")
		} else {
			want["triggerd.run"] = "run-7"
			require.Equal(t, "STATUS_CODE_UNSET", span.GetStatus().GetCode().String())
		}
		require.Equal(t, want, span.Attributes())
	}
	require.NotEqual(t, launches[0].Self(), launches[1].Self())
	require.Equal(t, bodies[0], bodies[1], "W12")

	t.Log("a caller without a trace begins one")
	servertest.Recv(t, b.Settled)
	servertest.Recv(t, b.Settled)
	event = b.makeCard(t, token)
	call = collector.Await(t, "POST /v1/tenants/{tenant}/cards", 2)[1]
	require.NotEqual(t, callersTraceID, call.TraceID())
	require.Empty(t, call.GetParentSpanId())
	require.Equal(t, call.Self(), collector.Await(t, "launch", 3)[2].Parent())
	require.Contains(t, servertest.Recv(t, bot.got).Header.Get("Traceparent"), call.TraceID())
	require.Equal(t, "00-"+call.Self()+"-01", event.TraceParent)

	t.Log("so does a change that no call has made")
	_, err = b.server.engine.Board.Change(t.Context(), "acme", "c9", func(_ *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: "issues", ColumnID: "todo", Title: "T", CreatedAt: now, UpdatedAt: now}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
	})
	require.NoError(t, err)
	_, err = b.server.engine.Board.Relay.Card(t.Context(), "acme", "c9")
	require.NoError(t, err)
	alone := collector.Await(t, "launch", 4)[3]
	require.Empty(t, alone.GetParentSpanId())
	require.Empty(t, alone.Links())
	require.Equal(t, "00-"+alone.Self()+"-01", servertest.Recv(t, bot.got).Header.Get("Traceparent"))

	t.Log("a delivery is a call too; probes are not, and no span has a secret")
	b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened"), edit: func(r *http.Request) { r.URL.RawQuery = "token=s3cret" }})
	collector.Await(t, "POST /v1/tenants/{tenant}/hooks/{hook}", 1)
	collector.Await(t, "launch", 5)
	for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
		b.get(t, "", path)
	}
	before := len(collector.Spans(""))
	for _, bad := range []string{"", api.TokenPrefix + "s3cret"} {
		req := b.Request(t, bad, http.MethodGet, "/v1/tenants/acme/cards", "", "")
		req.Header.Set("Traceparent", callersParent)
		require.Equal(t, 401, b.do(t, req).Status)
	}
	unsigned := delivery{body: servertest.Payload(t, "issues.opened"), secret: "another", edit: func(r *http.Request) { r.Header.Set("Traceparent", callersParent) }}
	require.Equal(t, 401, b.deliver(t, unsigned).Status)
	require.Len(t, collector.Spans(""), before, "refused calls make no spans")
	for _, span := range collector.Spans("") {
		b.CheckHidden(t, "a span", span.Text)
		require.NotContains(t, span.Text, token)
		require.NotRegexp(t, "healthz|readyz|metrics", span.GetName()+span.Attributes()["url.path"])
	}
}

// If the caller's trace is not sampled, the spans here are not either, nor the bot's.
func TestTraceThatIsNotSampled(t *testing.T) {
	t.Parallel()
	bot, with := withBot(t)
	collector, tracing := withTracer(t)
	b := start(t, with, tracing)
	b.Subscribe(t)
	event := b.makeCard(t, b.token(t, ""), "00-"+callersSpan+"-00")
	require.Regexp(t, "^00-"+callersTraceID+"-[0-9a-f]{16}-00$", event.TraceParent)
	require.Regexp(t, "^00-"+callersTraceID+"-[0-9a-f]{16}-00$", servertest.Recv(t, bot.got).Header.Get("Traceparent"))
	servertest.Recv(t, b.Settled)
	require.Empty(t, collector.Spans(""))
}

// Events without a trace have no such field, and an invalid trace on a row does no
// harm.
func TestTraceThatWasStoredWrong(t *testing.T) {
	t.Parallel()
	text, err := json.Marshal(tracker.BoardEvent{EID: "board:1"})
	require.NoError(t, err)
	require.NotContains(t, string(text), "traceparent")
	bot, with := withBot(t)
	collector, tracing := withTracer(t)
	b := start(t, with, tracing)
	b.Subscribe(t)
	row := trigger.LaunchRequest{
		Key: "k", Bot: trigger.BotSpec{URL: bot.URL}, Secret: []byte("sixteen bytes !!"), Body: "{}", TraceParent: "00-" + strings.Repeat("é", 40),
	}
	_, err = b.server.newLauncher().Launch(t.Context(), row)
	require.NoError(t, err)
	span := collector.Await(t, "launch", 1)[0]
	require.Empty(t, span.GetParentSpanId())
	require.Equal(t, "00-"+span.Self()+"-01", servertest.Recv(t, bot.got).Header.Get("Traceparent"))
}

// The event of a delivery stores its trace, too.
func TestTraceOfADelivery(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened"), edit: func(r *http.Request) { r.Header.Set("Traceparent", callersParent) }})
	events := b.Events(t)
	require.Len(t, events, 1)
	require.Equal(t, callersParent, events[0].TraceParent)
	require.Equal(t, servertest.IssueCard(), events[0].CardID)
}
