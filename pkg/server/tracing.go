package server

import (
	"context"
	"errors"
	"net/url"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These are triggerd's own attributes of spans. OpenTelemetry's are in package semconv.
const (
	attrTenant       = "triggerd.tenant"
	attrEffect       = "triggerd.effect"
	attrSubscription = "triggerd.subscription"
	attrBot          = "triggerd.bot"
	attrAttempt      = "triggerd.attempt"
	attrGeneration   = "triggerd.generation"
	attrRun          = "triggerd.run"
	spanLaunch       = "launch"
)

// tracedLauncher makes a span for each launch, and sends its trace to the bot.
//
// The span is a child of the change's span, and has a link to it too, so that both ways
// to search find it: a launch can be much later than the change, and on another
// replica.
type tracedLauncher struct {
	trigger.Launcher
	tracer trace.Tracer
}

func newTracedLauncher(l trigger.Launcher, tracer trace.TracerProvider) trigger.Launcher {
	return &tracedLauncher{l, tracer.Tracer(httpcall.TraceScope)}
}

// Launch implements trigger.Launcher.
func (l *tracedLauncher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	ctx = httpcall.RemoteTrace(ctx, r.TraceParent)
	opts := []trace.SpanStartOption{trace.WithSpanKind(trace.SpanKindClient), trace.WithAttributes(launchAttributes(r)...)}
	if change := trace.SpanContextFromContext(ctx); change.IsValid() {
		opts = append(opts, trace.WithLinks(trace.Link{SpanContext: change}))
	}
	ctx, span := l.tracer.Start(ctx, spanLaunch, opts...)
	defer span.End()
	if parent := httpcall.TraceParent(span.SpanContext()); parent != "" {
		r.TraceParent = parent
	}
	got, err := l.Launcher.Launch(ctx, r)
	switch le := (*trigger.LaunchError)(nil); {
	case err == nil:
		if got.RunID != "" {
			span.SetAttributes(attribute.String(attrRun, got.RunID))
		}
	case errors.As(err, &le):
		kind := semconv.ErrorTypeOther
		if le.Status != 0 {
			kind = semconv.ErrorTypeKey.String(strconv.Itoa(le.Status))
			span.SetAttributes(semconv.HTTPResponseStatusCode(le.Status))
		}
		span.SetAttributes(kind)
		span.SetStatus(codes.Error, le.Message) // contains no secret
	default:
		span.SetAttributes(semconv.ErrorTypeOther)
		span.SetStatus(codes.Error, "")
	}
	return got, err
}

// launchAttributes describe the launch. They contain only the host of the bot's URL,
// because the rest may contain a secret.
func launchAttributes(r trigger.LaunchRequest) []attribute.KeyValue {
	out := []attribute.KeyValue{
		attribute.String(attrTenant, r.TenantID), attribute.String(attrEffect, r.EffectID), attribute.String(attrSubscription, r.SubscriptionID),
		attribute.String(attrBot, r.BotID), attribute.Int(attrAttempt, r.Attempt), attribute.Int(attrGeneration, r.Generation),
	}
	u, err := url.Parse(placeholder.StripURL(r.Bot.URL))
	if err != nil || u.Hostname() == "" {
		return out
	}
	out = append(out, semconv.HTTPRequestMethodKey.String(r.Bot.MethodOf()), semconv.ServerAddress(u.Hostname()))
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	if n, err := strconv.Atoi(port); err == nil {
		out = append(out, semconv.ServerPort(n))
	}
	return out
}
