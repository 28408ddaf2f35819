package follow

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	problemMax = 500 // bytes
	notedMax   = 10  // problems of a turn, which can have one for each issue
)

// limited follows the tracker's name in the problem of a hook whose requests are used up for now.
const limited = "'s rate limit is reached: the sync continues automatically"

// outcome returns what a person should know and do about a turn that ended with err, and when to ask
// GitHub again.
func (t *turn) outcome(err error) (problem string, wait time.Duration) {
	var failed *trigger.LaunchError
	wait = t.every
	retry := t.retry
	if t.polling {
		retry = t.pollWait()
	}
	if skipped := t.skipped(); skipped != "" {
		t.problems = append(t.problems, skipped)
	}
	switch isLaunch := errors.As(err, &failed); {
	case err == nil && t.polling:
		wait = t.pollWait()
	case err == nil:
	case isLaunch && failed.Busy:
		wait = max(failed.RetryAfter, time.Second)
		if wait >= time.Minute {
			t.problems = append([]string{t.hook.Title() + limited}, t.problems...)
		}
	case isLaunch && failed.Permanent:
		t.note("", err)
	case errors.Is(err, context.DeadlineExceeded), isLaunch:
		t.problems, wait = append(t.problems, t.hook.Title()+" returned an unexpected response, and the request will be retried: "+short(err)), retry
	default:
		t.problems = append(t.problems, short(err))
	}
	return tracker.Clip(strings.Join(t.problems, "; "), problemMax), wait
}

// note records a problem that concerns only a part of what the hook follows, such as a repository.
func (t *turn) note(what string, err error) {
	if len(t.problems) >= notedMax {
		return
	}
	text := short(err)
	if failed, ok := errors.AsType[*trigger.LaunchError](err); ok && !errors.As(err, new(*githubapi.SSOError)) {
		switch failed.Status {
		case http.StatusUnauthorized:
			text = t.hook.Title() + " no longer accepts the token: give the hook a new one"
		case http.StatusForbidden:
			text = "the token may not read this: grant it read access to issues, pull requests and projects"
		case http.StatusNotFound:
			text = t.hook.Title() + " does not show this to the token: check the name, and what the token has access to"
		case http.StatusMovedPermanently:
			text = "this was renamed: change it in the hook"
		}
		if failed.Said != "" {
			text += " (" + t.hook.Title() + " says: " + failed.Said + ")"
		}
	}
	if what != "" {
		text = what + ": " + text
	}
	t.problems = append(t.problems, text)
}

// short returns what an error says, without where it comes from.
func short(err error) string {
	if failed, ok := errors.AsType[*trigger.LaunchError](err); ok {
		return failed.Message
	}
	return err.Error()
}

// disabled reports whether a repository has no issues at all.
func disabled(err error) bool {
	var failed *trigger.LaunchError
	return errors.As(err, &failed) && failed.Status == http.StatusGone
}

// gone reports whether the issue that was requested is deleted or transferred.
func gone(err error) bool {
	failed, ok := errors.AsType[*trigger.LaunchError](err)
	return ok && (failed.Status == http.StatusNotFound || failed.Status == http.StatusGone || failed.Status == http.StatusMovedPermanently)
}

// unanswered reports whether GitHub gave no answer, perhaps because of what it was asked for.
func unanswered(ctx context.Context, err error) bool {
	var failed *trigger.LaunchError
	return ctx.Err() == nil && errors.As(err, &failed) && !failed.Busy && (!failed.Permanent || failed.Status == 0)
}

// isPartial reports whether an answer of GitHub concerns only what was asked for, so that the rest can go
// on.
func isPartial(err error) bool {
	var failed *trigger.LaunchError
	var project *projectError
	return errors.As(err, &project) || errors.As(err, &failed) && failed.Permanent && !failed.Busy && failed.Status != http.StatusUnauthorized
}

// projectError says what a person has to mend about the hook's project.
type projectError struct{ text string }

func (e *projectError) Error() string { return e.text }
