package provider

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Setup says what Client.Connect may change.
type Setup struct {
	// Address is the URL of the hook; empty if the server has no public URL, so that it only polls.
	Address string
	// Secret is set if the webhooks are to be created or fixed. Otherwise nothing is changed.
	Secret []byte
}

// Step is the result of checking one part of a connection.
type Step struct {
	Name  string // what was checked: one of the names that the API's Step lists
	State State
	Text  string // the result
	Do    string // what to do
	Link  string // where to do it
	Code  string // classifies a failure, as CodeOf does
}

// State is the state of a Step.
type State string

// The states of a Step.
const (
	OK     State = "ok"
	Waits  State = "waits"
	Failed State = "failed"
)

// Guide is what people need to know to connect a tracker. The CLI and the web UI show it.
type Guide struct {
	// Follow says what to enter as a hook's repositories, and Example is one entry.
	Follow, Example string
	// Token completes "Create …", and Webhook "Add a webhook with …".
	Token, Webhook string
	// WithoutToken says what else a hook lacks if it only receives webhooks.
	WithoutToken string
	// Columns are the tracker's usual statuses, for a new board whose own can't be read.
	Columns []string
}

// Guided is an optional interface of a Provider.
type Guided interface{ Guide() Guide }

// GuideOf returns a provider's guide, or a general one.
func GuideOf(p Provider) Guide {
	if g, ok := p.(Guided); ok {
		return g.Guide()
	}
	return Guide{Follow: "Repositories, or the keys of teams or projects", Token: "an API token", Webhook: "the events of issues and comments"} //nolint:gosec // Token is help text
}

// Warner is an optional interface of a Provider without an API, whose webhooks may not tell outsiders from members.
type Warner interface {
	// Warning says what that means for a hook, and what to do. The text is empty if
	// there is nothing to warn of.
	Warning(hook *trigger.Hook) (text, do string)
}

// StatusCreator is an optional interface of a Client whose statuses are labels, which triggerd can create.
type StatusCreator interface {
	// ConnectStatuses checks that the columns with these names have statuses. If create is set, it creates
	// those that are missing.
	ConnectStatuses(ctx context.Context, columns []string, create bool) []Step
	// CreateStatus creates the status for the column with a name in one repository, unless it exists.
	CreateStatus(ctx context.Context, repo, column string) error
}

// Rejected returns the Step for a request that has failed. text, do and link apply if the tracker has
// rejected it for good. Otherwise the step says why the tracker could not be asked.
func Rejected(hook *trigger.Hook, name string, err error, text, do, link string) Step {
	failure, ok := errors.AsType[*trigger.LaunchError](err)
	switch {
	case !ok:
		return Step{Name: name, State: Failed, Text: "This could not be checked: " + err.Error(), Do: "Retry"}
	case errors.Is(err, trigger.ErrAddressDenied):
		return Step{
			Name: name, State: Failed, Code: CodeOf(err),
			Text: "The server may not connect to " + hook.ServerURL() + ", because that address is private or the server's own",
			Do:   "To allow its network, restart `triggerd serve` with --bot-networks (TRIGGERD_BOT_NETWORKS), such as 127.0.0.0/8 for a tracker on the same machine",
		}
	case failure.Busy:
		return Step{Name: name, State: Waits, Text: hook.Title() + " is rate limiting this token", Do: fmt.Sprintf("Retry in %s", max(failure.RetryAfter, time.Second).Round(time.Second))}
	case !failure.Permanent && failure.Said != "": // the tracker has responded
		return Step{Name: name, State: Failed, Text: failure.Message + ". It says: “" + failure.Said + "”", Do: "Retry"}
	case !failure.Permanent:
		return Step{Name: name, State: Failed, Text: failure.Message, Do: "Retry. Can this server reach " + hook.ServerURL() + "?"}
	case failure.Said != "":
		text += ". It says: “" + failure.Said + "”"
	}
	return Step{Name: name, State: Failed, Text: text, Do: do, Link: link}
}

// CodeOf returns the API's code for the error of a request to a tracker; "" if it has none.
func CodeOf(err error) string {
	if errors.Is(err, trigger.ErrAddressDenied) {
		return tracker.CodeAddressDenied
	}
	return ""
}

// Archived returns the Step for a repository that is archived. Its issues can still be read.
func Archived(hook *trigger.Hook, repo string) Step {
	return Step{
		Name: "permissions", State: Waits, Text: "Warning: " + repo + " is archived, so no change is written to its issues",
		Do: "Unarchive the repository, or remove it from the connection", Link: hook.ServerURL() + "/" + repo + "/settings",
	}
}
