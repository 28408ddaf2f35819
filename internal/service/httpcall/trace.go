package httpcall

import (
	"context"
	"net"
	"net/http"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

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
