// Package httpcall has what the API and the webhook handler share: the format of responses, and the
// tracing of calls.
package httpcall

import (
	"context"
	"encoding/json"
	"net"
	"net/http"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// NotFound is the detail of every 404, so that callers can't learn whether something exists in another
// tenant.
const NotFound = "not found"

// RetryAfter is the Retry-After header, in seconds, if the store does not respond.
const RetryAfter = "5"

// problem is the JSON form of api.Problem.
type problem struct {
	Title  string         `json:"title"`
	Status int            `json:"status"`
	Detail string         `json:"detail,omitempty"`
	Errors []problemField `json:"errors,omitempty"`
	Code   string         `json:"code,omitempty"`
}

type problemField struct {
	Field   string `json:"field"`
	Message string `json:"message"`
	Code    string `json:"code,omitempty"`
}

// WriteProblem writes an error response (RFC 9457).
func WriteProblem(w http.ResponseWriter, status int, detail string, fields ...*tracker.FieldError) {
	p := problem{Status: status, Detail: detail}
	for _, f := range fields {
		p.Errors = append(p.Errors, problemField{Field: f.Field, Message: f.Want, Code: f.Code})
	}
	p.write(w)
}

// WriteOverloaded rejects a request for which the replica has no capacity, and which has changed nothing.
func WriteOverloaded(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "2")
	problem{Status: http.StatusServiceUnavailable, Detail: "the server is overloaded, and nothing was changed", Code: "overloaded"}.write(w)
}

func (p problem) write(w http.ResponseWriter) {
	p.Title = http.StatusText(p.Status)
	w.Header().Set("Content-Type", "application/problem+json")
	if p.Status == http.StatusServiceUnavailable && w.Header().Get("Retry-After") == "" {
		w.Header().Set("Retry-After", RetryAfter)
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p)
}

// WriteJSON writes v as the response.
func WriteJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v)
}

// TraceScope is the scope of all spans.
const TraceScope = "github.com/triggerd/triggerd/pkg/server"

// headerTraceParent is the only trace header that is read. The header tracestate is
// ignored: it would have to be stored with every event, and only its vendor can read it.
const headerTraceParent = "Traceparent"

// Trace returns a context under which changes of cards keep the call's trace. With a
// tracer it also starts a span, which end finishes with the status of the response. Use it
// only for authenticated calls: the caller's trace can force every span to be sampled.
func Trace(r *http.Request, tracer trace.TracerProvider, method, route string) (ctx context.Context, end func(status int)) {
	parent := callersTrace(r.Header)
	if tracer == nil {
		return tracker.WithTraceParent(r.Context(), parent), func(int) {}
	}
	ctx, span := tracer.Tracer(TraceScope).Start(RemoteTrace(r.Context(), parent), method+" "+route, trace.WithSpanKind(trace.SpanKindServer),
		trace.WithAttributes(semconv.HTTPRequestMethodKey.String(method), semconv.HTTPRoute(route), semconv.URLPath(redact.Secrets(r.URL.Path)), semconv.ClientAddress(Host(r.RemoteAddr))))
	return tracker.WithTraceParent(ctx, TraceParent(span.SpanContext())), func(status int) {
		span.SetAttributes(semconv.HTTPResponseStatusCode(status))
		if status >= http.StatusInternalServerError {
			span.SetStatus(codes.Error, "")
		}
		span.End()
	}
}

// callersTrace returns the trace context in the headers; "" if there is none or it is
// not valid.
func callersTrace(h http.Header) string {
	if values := h.Values(headerTraceParent); len(values) == 1 {
		return tracker.ParseTraceParent(values[0])
	}
	return ""
}

// RemoteTrace returns a context under which new spans belong to the trace parent. If
// parent is empty or not valid, it returns ctx.
func RemoteTrace(ctx context.Context, parent string) context.Context {
	if parent = tracker.ParseTraceParent(parent); parent == "" {
		return ctx
	}
	return propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{"traceparent": parent})
}

// TraceParent returns a span's context as a W3C traceparent; "" if it is not valid.
func TraceParent(s trace.SpanContext) string {
	if !s.IsValid() {
		return ""
	}
	return "00-" + s.TraceID().String() + "-" + s.SpanID().String() + "-" + s.TraceFlags().String()
}

// Host returns the address of a caller without its port.
func Host(remote string) string {
	host, _, err := net.SplitHostPort(remote)
	if err != nil {
		return remote
	}
	return host
}
