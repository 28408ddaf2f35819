package runs

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// launchChoice says which launches a command applies to.
type launchChoice struct {
	// what describes one: "failed launch".
	what    string
	accepts func(*api.Effect) bool
}

func inState(states ...trigger.State) func(*api.Effect) bool {
	return func(e *api.Effect) bool { return slices.Contains(states, e.State) && e.MadeGoodBy == "" }
}

var atWork = inState(trigger.StateRunning, trigger.StateClaimed)

// launchChoices has the commands that change a launch, by their names in the API.
var launchChoices = map[string]launchChoice{
	"answer": {"open question", func(e *api.Effect) bool { return e.Row().Question() != "" }},
	"stop":   {"run in progress", func(e *api.Effect) bool { return e.State == trigger.StateRunning || e.Row().Deferred() }},
	"replay": {"failed launch", func(e *api.Effect) bool { return inState(trigger.StateFailed)(e) || e.Row().AwaitsBase() }},
	"rerun": {"finished launch", func(e *api.Effect) bool {
		return e.State == trigger.StateFailed || e.State == trigger.StateDone && e.Attempts > 0
	}},
	"release": {"held or waiting launch", inState(trigger.StateHeld, trigger.StateWaiting)},
	"resolve": {"unconfirmed launch", inState(trigger.StateReconcile)},
	"discard": {"launch to discard", inState(trigger.StatePending, trigger.StateHeld, trigger.StateWaiting, trigger.StateFailed, trigger.StateReconcile)},
}

// choose returns the launches that a command applies to. An empty verb is a command that only reads.
func choose(launches []api.Effect, verb string) []api.Effect {
	choice, changes := launchChoices[verb]
	return slices.DeleteFunc(slices.Clone(launches), func(e api.Effect) bool {
		return changes && !choice.accepts(&e) || e.State.Over() && isBackground(&e)
	})
}

// isBackground also covers an action that ended unapplied, as a canceled timer does.
func isBackground(e *api.Effect) bool {
	return wording.Background(e.Job(), e.State, e.Reason) || e.Job().IsAction() && wording.Of(e.Row()).Status == wording.NotStarted
}

// prefer returns the launches that f accepts, or all if it accepts none.
func prefer(launches []api.Effect, f func(*api.Effect) bool) []api.Effect {
	if some := slices.DeleteFunc(slices.Clone(launches), func(e api.Effect) bool { return !f(&e) }); len(some) > 0 {
		return some
	}
	return launches
}

func namesCard(text string) bool {
	id, _, ok := tracker.ParseCard(text)
	return ok && id != text
}

// cardLaunchesMax is how many of a card's latest launches are searched.
const cardLaunchesMax = 1000

// launchOf returns the launch that a text means for a command: itself, unless it names a card. A command that
// changes a launch never guesses between several. One that reads takes the run in progress, or else the latest launch.
func (t *effectTenant) launchOf(ctx context.Context, a *call.APIClient, text, verb string) (string, error) {
	if !namesCard(text) {
		return text, nil
	}
	page, err := a.Pages(ctx, call.TenantPath(t.Tenant, "cards", text, "effects"), nil, cardLaunchesMax)
	if err != nil {
		return "", call.NoCard(t.Tenant, text, err)
	}
	all, err := decodeLaunches(page.Items)
	if err != nil {
		return "", err
	}
	found := choose(all, verb)
	if verb == "" {
		found = slices.DeleteFunc(found, func(e api.Effect) bool { return e.Job().ForHook() })
	}
	found = prefer(found, func(e *api.Effect) bool { return e.Job().ForBot() && !isBackground(e) })
	if verb == "" {
		found = prefer(found, func(e *api.Effect) bool { return !e.State.Over() || e.Attempts > 0 })
		found = prefer(found, atWork)
	}
	card := func() string { return output.ShellWord(text) + a.TenantHint(ctx, t.Tenant) }
	switch {
	case len(found) == 0 && (verb == "" || len(all) == 0):
		return "", &call.MissingError{What: fmt.Sprintf("%s has no launch: `triggerd triggers explain %s` says why", text, card())}
	case len(found) == 0:
		return "", &call.MissingError{What: fmt.Sprintf("%s has no %s: `triggerd cards launches %s` lists its launches", text, launchChoices[verb].what, card())}
	case len(found) == 1:
	case verb == "" && !atWork(&found[0]):
		a.Note("This is the latest of %d launches: `triggerd cards launches %s` lists them.", len(found), card())
	default:
		var list strings.Builder
		for i := range found {
			fmt.Fprintf(&list, "\n  %s  %s", trigger.ShortID(found[i].ID), strings.ToLower(wording.Of(found[i].Row()).Status.Word))
		}
		return "", fmt.Errorf("%s has several such launches; name one by its id:%s", text, list.String())
	}
	return trigger.ShortID(found[0].ID), nil
}

func decodeLaunches(texts []json.RawMessage) ([]api.Effect, error) {
	launches := make([]api.Effect, len(texts))
	for i, text := range texts {
		if err := json.Unmarshal(text, &launches[i]); err != nil {
			return nil, err
		}
	}
	return launches, nil
}

// withLaunch opens the API, and calls do with the id and the path of the launch that a text names.
func (t *effectTenant) withLaunch(ctx context.Context, f *call.APIFlags, std output.Streams, text, verb string, do func(a *call.APIClient, id, path string) error) error {
	if _, err := t.effectPath(text, verb); err != nil {
		return err
	}
	return f.With(ctx, std, func(a *call.APIClient) error { return t.onLaunch(ctx, a, text, verb, do) })
}

// onLaunch is withLaunch for an open API.
func (t *effectTenant) onLaunch(ctx context.Context, a *call.APIClient, text, verb string, do func(a *call.APIClient, id, path string) error) error {
	id, err := t.launchOf(ctx, a, text, verb)
	if err != nil {
		return err
	}
	path, err := t.effectPath(id, verb)
	if err != nil {
		return err
	}
	return t.effectError(ctx, a, id, do(a, id, path))
}

// tenantHint is call.APIClient.TenantHint for a launch, whose id may name its tenant.
func (t *effectTenant) tenantHint(ctx context.Context, a *call.APIClient, id string) string {
	if needsTenant(id) {
		return a.TenantHint(ctx, t.Tenant)
	}
	tenant, _, _ := strings.Cut(id, "/")
	return a.TenantHint(ctx, tenant)
}

// effectPath returns the path of a launch, or of a call on it. For a card's name it only checks the tenant.
func (t *effectTenant) effectPath(id, verb string) (string, error) {
	tenantID := t.Tenant
	if !needsTenant(id) {
		// As a bot gets it, with the tenant.
		var rest string
		tenantID, rest, _ = strings.Cut(id, "/")
		if !tracker.ValidID(tenantID) || !strings.ContainsAny(rest, "|>!") {
			return "", fmt.Errorf("%s: is not a launch id, such as 12/ship, or a card, such as work-7: `triggerd launches ls` lists them", id)
		}
	}
	if tenantID == "" {
		return "", tracker.Fieldf("--tenant", "is required")
	}
	return strings.TrimSuffix(call.TenantPath(tenantID, "effects", id)+"/"+verb, "/"), call.CheckTenant(tenantID)
}

// LaunchNames returns the ids and the cards of the bots' launches that a command applies to.
func LaunchNames(texts []json.RawMessage, verb string) (names []string) {
	launches, _ := decodeLaunches(texts) // nothing is completed then
	for _, e := range choose(launches, verb) {
		if e.Job().ForBot() && !isBackground(&e) {
			names = append(names, trigger.ShortID(e.ID), e.Card)
		}
	}
	return names
}

// needsTenant reports whether a text names a launch within a tenant, and not by its full id.
func needsTenant(launch string) bool {
	_, short := trigger.ParseShortID(launch)
	return short || namesCard(launch)
}
