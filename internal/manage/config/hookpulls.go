package config

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var botLoginForm = lazyregexp.MustCompile(`^[\w.-]{1,100}(\[bot\])?$`)

// checkPullOptions returns what is wrong with a hook's review_bots, ignore_checks and writes.close_pull_requests.
func checkPullOptions(s *trigger.HookSpec) []tracker.FieldError {
	const onlyForges = "is only for a provider that hosts pull requests"
	var errs []error
	if p := providers.Of(s); p != nil && !p.Info().Pulls {
		if len(s.ReviewBots) > 0 {
			errs = append(errs, tracker.Fieldf("review_bots", onlyForges))
		}
		if s.Writes.ClosePullRequests == trigger.On {
			errs = append(errs, tracker.Fieldf("writes.close_pull_requests", onlyForges))
		}
		if len(s.IgnoreChecks) > 0 {
			errs = append(errs, tracker.Fieldf("ignore_checks", onlyForges))
		}
	}
	for i, login := range tracker.ParsePeople(s.ReviewBots) {
		if !botLoginForm.MatchString(login) {
			errs = append(errs, tracker.Fieldf(fmt.Sprintf("review_bots[%d]", i), "must be one login, such as reviewer[bot]"))
		}
	}
	for i, pattern := range s.IgnoreChecks {
		if strings.TrimSpace(pattern) == "" || len(pattern) > tracker.LabelMaxBytes || strings.ContainsFunc(pattern, unicode.IsControl) {
			errs = append(errs, tracker.Fieldf(fmt.Sprintf("ignore_checks[%d]", i), "must be one line of 1 to %d bytes, such as codecov/*", tracker.LabelMaxBytes))
		}
		if strings.Count(pattern, "(") > strings.Count(pattern, ")") && !strings.Contains(pattern, "*") {
			errs = append(errs, tracker.Fieldf(fmt.Sprintf("ignore_checks[%d]", i), `has an open parenthesis: quote a name with a comma, as in "test (linux, 22)"`))
		}
	}
	return faults(errs...)
}
