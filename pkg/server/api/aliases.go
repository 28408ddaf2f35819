package api

import (
	"context"
	"net/http"

	"go.opentelemetry.io/otel/trace"

	"github.com/triggerd/triggerd/internal/service/httpcall"
)

// This file forwards released names to package httpcall.

const (
	// NotFound is the detail of every 404.
	NotFound = httpcall.NotFound
	// TraceScope is the scope of all spans.
	TraceScope = httpcall.TraceScope
)

// WriteOverloaded rejects a request for which the replica has no capacity, and which has changed nothing.
func WriteOverloaded(w http.ResponseWriter) { httpcall.WriteOverloaded(w) }

// WriteJSON writes v as the response.
func WriteJSON(w http.ResponseWriter, status int, v any) { httpcall.WriteJSON(w, status, v) }

// TraceCall returns a context under which changes of cards keep the call's trace. With a
// tracer it also starts a span, which end finishes with the status of the response. Use it
// only for authenticated calls: the caller's trace can force every span to be sampled.
func TraceCall(r *http.Request, tracer trace.TracerProvider, method, route string) (ctx context.Context, end func(status int)) {
	return httpcall.Trace(r, tracer, method, route)
}

// RemoteTrace returns a context under which new spans belong to the trace parent. If
// parent is empty or not valid, it returns ctx.
func RemoteTrace(ctx context.Context, parent string) context.Context {
	return httpcall.RemoteTrace(ctx, parent)
}

// TraceParent returns a span's context as a W3C traceparent; "" if it is not valid.
func TraceParent(s trace.SpanContext) string { return httpcall.TraceParent(s) }
