package agent

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/internal/runner/cause"
)

// codeAuthRequired is ACP's error code for a missing login.
const codeAuthRequired = -32000

// promptError is an error of a prompt that concerns only its card. A new conversation may not have it.
type promptError struct{ error }

func (e promptError) Unwrap() error { return e.error }

// kind returns whose fault a rejection is. Gemini CLI uses the model's HTTP status as the code, and 500 for
// whatever has none.
func (e rejection) kind() cause.Kind {
	named := cause.OfMessage(e.Error())
	switch {
	case e.Code == codeAuthRequired:
		return cause.Login
	case named != cause.Card, e.Code == http.StatusInternalServerError:
		return named
	}
	return cause.OfStatus(e.Code)
}

// blame marks an error with which the agent has responded with its cause, and says how to log in if that is one.
func (c *conversation) blame(err error) error {
	rejected, ok := errors.AsType[rejection](err)
	if !ok {
		return err
	}
	if advice := c.job.Box.LookupAdvice(rejected.Error()); advice != "" { // no outage, but no card can work either
		return cause.Blame(cause.Machine, fmt.Errorf("%w. %s", err, advice))
	}
	kind := rejected.kind()
	switch {
	case kind != cause.Login:
	case c.job.Box != nil && c.program.login != "":
		err = fmt.Errorf("%w. To log in, run in the runner's clone: triggerd bots shell -- %s", err, c.program.sandbox.login)
	case c.job.Box != nil:
		err = fmt.Errorf("%w. Log in with `triggerd bots shell`, or pass the agent's key with --sandbox-env", err)
	case c.program.login != "":
		err = fmt.Errorf("%w. To log in, run on the runner's machine: %s", err, c.program.login)
	}
	return cause.Blame(kind, err)
}

// failedPrompt returns the error for a prompt that the agent has rejected.
func (c *conversation) failedPrompt(rejected rejection) error {
	err := c.blame(fmt.Errorf("the agent reported an error: %w", rejected))
	if cause.Of(err) == cause.Card {
		return promptError{err}
	}
	return err
}
