package cards

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/listing"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CardsShowCmd is `triggerd cards show`.
type CardsShowCmd struct {
	CardFlags
	call.WebFlag
	call.OutputFlag
	call.APIFlags
	// Prepare, if set, changes the card before it is shown as text, without its runs' texts.
	Prepare func(card output.Item) `kong:"-"`
}

// Run shows one card.
func (c *CardsShowCmd) Run(ctx context.Context, std output.Streams) error {
	return c.of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, c.Path("cards", c.ID), nil, &text); err != nil {
			return c.missing(err)
		}
		if c.Web {
			return c.Browse(ctx, a, c.Path("cards", c.ID))
		}
		if !c.ForPeople() {
			return c.Print(a.Out, text)
		}
		card, err := output.DecodeItem(c.NameColumns(ctx, a, c.Path())(text))
		if err != nil {
			return err
		}
		if launches, ok := card["effects"].([]any); ok && c.Output != "wide" {
			card["effects"] = slices.DeleteFunc(launches, func(e any) bool { return !listing.IsWork(&view.EffectOf(output.Mapping(e)).Effect) })
		}
		if c.Prepare != nil {
			c.Prepare(card)
		}
		if err := view.ShowCard(a.Out, card, c.Output == "wide"); err != nil || c.Prepare != nil {
			return err
		}
		detail := output.ItemAs[api.CardDetail](card)
		if change := detail.PendingChange; change != nil {
			if _, err := fmt.Fprintf(a.Out, "\n%s\n", output.Plain(change.Text)); err != nil {
				return err
			}
		}
		if err := printWaits(ctx, a, c.Tenant, detail.Effects); err != nil {
			return err
		}
		noteFiringComments(ctx, a, c.Tenant, detail.Effects)
		noteFiles(a, detail.Files)
		return view.PrintCardRuns(a.Out, detail)
	})
}

// noteFiles shows the first paths that a pull request changes, if they are known.
func noteFiles(a *call.APIClient, files *tracker.PullFiles) {
	const shownMax = 20
	switch {
	case files == nil || len(files.Paths) == 0:
	case len(files.Paths) > shownMax:
		a.Note("Changed files: %s, and %d more (-o json lists all)", strings.Join(files.Paths[:shownMax], ", "), len(files.Paths)-shownMax)
	default:
		a.Note("Changed files: %s", strings.Join(files.Paths, ", "))
	}
}

// noteFiringComments shows the comments that fired holds. A launch keeps that text, even if the card has another by now.
func noteFiringComments(ctx context.Context, a *call.APIClient, tenant string, effects []api.Effect) {
	for i := range effects {
		e := &effects[i]
		if e.State != trigger.StateHeld || e.EventKind != tracker.KindCommented {
			continue
		}
		var detail api.EffectDetail
		_, _ = a.Get(ctx, call.TenantPath(tenant, "effects", e.ID), nil, &detail) // a run's credential may read only the card
		if comment := detail.Event.Comment; comment != nil {
			a.Note("%s was fired by the comment: %s", trigger.ShortID(e.ID), comment.Text)
		}
	}
}

// printWaits says what the first pending launches wait for.
func printWaits(ctx context.Context, a *call.APIClient, tenant string, effects []api.Effect) error {
	const launchesMax = 3
	pending := slices.DeleteFunc(slices.Clone(effects), func(e api.Effect) bool { return e.State != trigger.StatePending && !e.RunnerAbsent })
	for _, e := range pending[:min(len(pending), launchesMax)] {
		var detail api.EffectDetail
		_, _ = a.Get(ctx, call.TenantPath(tenant, "effects", e.ID), nil, &detail) // a run's credential may read only the card
		if detail.Waits == "" {
			continue
		}
		if _, err := fmt.Fprintf(a.Out, "\n%s waits: %s\n", trigger.ShortID(e.ID), output.Plain(output.LocalTimes(detail.Waits))); err != nil {
			return err
		}
	}
	return nil
}
