package launch

import (
	"context"
	"fmt"
	"strconv"

	"github.com/triggerd/triggerd/internal/text/botanswer"
	"github.com/triggerd/triggerd/internal/text/fieldpath"
	"github.com/triggerd/triggerd/internal/text/rate"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A kind of bot is a launcher, and a check of what people set.
type kind struct {
	trigger.Launcher
	// check returns what is wrong with a spec of the kind.
	check func(*trigger.BotSpec) []error
}

// Launcher launches bots of all kinds. It is safe for concurrent use.
type Launcher struct {
	http   *HTTP
	broker *broker
	kinds  map[trigger.BotKind]kind
}

var (
	_ trigger.Launcher = (*Launcher)(nil)
	_ trigger.Follower = (*Launcher)(nil)
	_ trigger.Stopper  = (*Launcher)(nil)
)

// New returns a launcher for bots of all kinds.
func New(params HTTPParams) *Launcher {
	h := NewHTTP(params)
	b := &broker{http: h}
	return &Launcher{h, b, kinds(h, b)}
}

// HTTP returns what the launcher sends requests with.
func (l *Launcher) HTTP() *HTTP { return l.http }

// Close drops idle connections.
func (l *Launcher) Close() {
	l.http.Close()
	l.broker.idle.closeAll()
}

// kinds returns all kinds. Those that use HTTP share the connections of h.
func kinds(h *HTTP, b *broker) map[trigger.BotKind]kind {
	return map[trigger.BotKind]kind{
		trigger.BotHTTP:   {h, checkHTTP},
		trigger.BotSlack:  {slack{h}, checkSlack},
		trigger.BotGitHub: {&gitHub{h}, checkGitHub},
		trigger.BotPull:   {nil, checkPull}, // the engine hands its launches out
		trigger.BotEcho:   {echo{}, checkEcho},
		trigger.BotAMQP:   {b, checkAMQP},
	}
}

// Follow implements trigger.Follower.
func (l *Launcher) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	f, ok := l.kinds[r.Bot.KindOf()].Launcher.(trigger.Follower)
	if !ok {
		return trigger.Report{}, fmt.Errorf("this version can't query runs of bots of the kind %q", r.Bot.Kind)
	}
	return f.Follow(ctx, r)
}

// Stop implements trigger.Stopper.
func (l *Launcher) Stop(ctx context.Context, r trigger.LaunchRequest) error {
	s, ok := l.kinds[r.Bot.KindOf()].Launcher.(trigger.Stopper)
	if !ok {
		return fmt.Errorf("this version can't stop runs of bots of the kind %q", r.Bot.Kind)
	}
	return s.Stop(ctx, r)
}

// Launch implements trigger.Launcher.
func (l *Launcher) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	k, ok := l.kinds[r.Bot.KindOf()]
	if !ok {
		return trigger.Launched{}, &trigger.LaunchError{Message: fmt.Sprintf("this version can't launch bots of the kind %q", r.Bot.Kind), Definite: true}
	}
	return k.Launch(ctx, r)
}

// checkHTTP returns what is wrong with a bot of the kind http.
func checkHTTP(s *trigger.BotSpec) []error {
	found := append(checkHeaders(s.Headers), checkRequestLine(s)...)
	if s.StopURL != "" && CheckURL(s.StopURL) != nil {
		found = append(found, tracker.Fieldf("stop_url", "must be an http:// or https:// URL, like url, but without expressions"))
	}
	found = append(found, checkBody(s)...)
	found = append(found, checkStatuses(&s.Answer)...)
	if _, err := rate.Parse(s.Rate); err != nil {
		found = append(found, tracker.Fieldf("rate", "%v", err))
	}
	if hasSecret(s.StopURL) && !sends(s) {
		found = append(found, tracker.Fieldf("stop_url", "%s is allowed here only if the url or a header also uses it: otherwise the secret is the signing key", secretMark))
	}
	return found
}

func checkStatuses(a *trigger.BotAnswer) (found []error) {
	for i, status := range a.FurtherStatuses() {
		if !botanswer.CanList(status) {
			found = append(found, tracker.Fieldf(fieldpath.Index("answer.statuses", i), "must be %s. 2xx always counts", botanswer.Listable))
		}
	}
	return found
}

func checkBody(s *trigger.BotSpec) []error {
	if !redact.HasKnownToken(string(s.Body)) {
		return nil
	}
	return []error{tracker.Fieldf("body", "a credential is not allowed here, because this field is shown: store it as the bot's secret, and write %s in a header or the url", secretMark)}
}

// Check returns what is wrong with a bot. Each error is a *tracker.FieldError.
func Check(s *trigger.BotSpec) (found []error) {
	k, ok := kinds(nil, nil)[s.KindOf()]
	if !ok {
		return []error{tracker.Fieldf("kind", "is not known")}
	}
	found = k.check(s)
	if err := s.DailyBudget.Check(); err != nil {
		found = append(found, err)
	}
	const onlyHTTP = "is only for bots of the kind http"
	const needsReports = "needs `reports: true`: otherwise triggerd does not know when a run ends"
	other, runs := s.KindOf() != trigger.BotHTTP, s.KnowsRuns()
	for _, f := range []struct {
		wrong       bool
		field, want string
	}{
		{other && s.Method != "", "method", onlyHTTP},
		{other && s.Rate != "", "rate", onlyHTTP},
		{other && s.KindOf() != trigger.BotSlack && !s.Records(), "record", onlyHTTP + " or slack"},
		{other && len(s.Headers) > 0, "headers", onlyHTTP},
		{other && s.Kind != trigger.BotAMQP && s.Body != "", "body", onlyHTTP + " or amqp"},
		{other && s.Answer != trigger.BotAnswer{}, "answer", onlyHTTP},
		{!runs && s.SilentAfter != "", "silent_after", needsReports},
		{!runs && s.RunningMax != 0, "max_running", needsReports},
		{!runs && s.MaxDuration != "", "max_duration", needsReports},
		{!runs && s.RetryRuns != 0, "retry_runs", needsReports},
		{s.RetryRuns < 0 || s.RetryRuns > trigger.RetryRunsMax, "retry_runs", "must be 0 to " + strconv.Itoa(trigger.RetryRunsMax)},
		{!runs && !s.DailyBudget.IsZero(), "daily_budget", needsReports},
		{!runs && s.StopURL != "", "stop_url", needsReports},
		{s.Kind != trigger.BotPull && s.Route == trigger.RouteActor, "route", "is only for bots of the kind pull"},
		{s.Kind != trigger.BotGitHub && s.GitHub != trigger.GitHubSpec{}, "github", "is only for bots of the kind github"},
		{s.Kind != trigger.BotAMQP && s.AMQP != trigger.AMQPSpec{}, "amqp", "is only for bots of the kind amqp"},
	} {
		if f.wrong {
			found = append(found, tracker.Fieldf(f.field, "%s", f.want))
		}
	}
	return found
}
