// Package botcheck validates bots and their secrets. It is apart from pkg/launch, so that a program which only
// applies a configuration compiles no client of GitHub or AMQP.
package botcheck

import (
	"strconv"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checksOfKinds has the check of each kind of bot. pkg/launch has the kinds' launchers.
var checksOfKinds = map[trigger.BotKind]func(*trigger.BotSpec) []error{
	trigger.BotHTTP:   checkHTTP,
	trigger.BotSlack:  checkSlack,
	trigger.BotGitHub: checkGitHub,
	trigger.BotPull:   checkPull,
	trigger.BotEcho:   checkEcho,
	trigger.BotAMQP:   checkAMQP,
}

// Check returns what is wrong with a bot. Each error is a *tracker.FieldError.
func Check(s *trigger.BotSpec) (found []error) {
	check, ok := checksOfKinds[s.KindOf()]
	if !ok {
		return []error{tracker.Fieldf("kind", "is not known")}
	}
	found = check(s)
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
		{other && s.Handler, "handler", onlyHTTP},
		{other && s.Rate != "", "rate", onlyHTTP},
		{other && s.Names, "names", onlyHTTP},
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

func checkSlack(s *trigger.BotSpec) (found []error) {
	if s.Reports {
		found = append(found, tracker.Fieldf("reports", "is not allowed with the kind slack: a message has no run"))
	}
	if err := CheckURL(s.URL); err != nil {
		found = append(found, err)
	}
	return found
}

// checkPull returns what is wrong with a bot that fetches its launches.
func checkPull(s *trigger.BotSpec) []error {
	return checkNoRequest(s, "is not allowed with the kind pull, which fetches its launches")
}

// checkEcho returns what is wrong with a bot of the kind echo.
func checkEcho(s *trigger.BotSpec) (found []error) {
	found = checkNoRequest(s, "is not allowed with the kind echo, which runs inside triggerd")
	if s.Reports {
		found = append(found, tracker.Fieldf("reports", "is not allowed with the kind echo: triggerd tracks its runs itself"))
	}
	return found
}

// checkNoRequest returns an error for each field that is about requests to a bot.
func checkNoRequest(s *trigger.BotSpec, why string) (found []error) {
	for _, f := range []struct{ name, value string }{{"url", s.URL}, {"stop_url", s.StopURL}, {"replay", string(s.Replay)}} {
		if f.value != "" {
			found = append(found, tracker.Fieldf(f.name, "%s", why))
		}
	}
	return found
}
