package cards

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// EventsCmd is `triggerd events`.
type EventsCmd struct {
	Ls   eventsLsCmd   `cmd:"" help:"List a tenant's events, newest first."`
	Show eventsShowCmd `cmd:"" help:"Show one event."`
	Send eventsSendCmd `cmd:"" help:"Send a custom event, which fires the triggers that name its kind."`
}

type eventsSendCmd struct {
	Kind string `arg:"" help:"The event's kind: a prefix of your own, a dot and a name, such as ci.failed."`
	ID   string `env:"-" help:"The event's id. An event counts once, however often it is sent. Default: a random id."`
	Card string `env:"-" help:"The card that the event is about: its name, its id or one of its links." placeholder:"CARD"`
	Data string `name:"event-data" env:"-" help:"The event's data: JSON, @FILE, or - for standard input." placeholder:"JSON"`
	call.TenantFlag
	call.OutputFlag
	call.APIFlags
}

// Help implements kong.HelpProvider.
func (eventsSendCmd) Help() string {
	return `Examples:

    triggerd events send ci.failed --id build-4711 --event-data '{"job": "test", "branch": "main"}'
    triggerd events send deploy.finished --card work-7 --event-data @result.json`
}

// Run sends a custom event.
func (c *eventsSendCmd) Run(ctx context.Context, std output.Streams) (err error) {
	if file := c.APIFlags.Data; file == "-" || strings.IndexAny(file, "{[@") == 0 {
		return errors.New("--data names the server's data file: give the event's data with --event-data")
	}
	event := trigger.CustomEvent{ID: cmp.Or(c.ID, uuid.NewString()), Kind: tracker.Kind(c.Kind), Card: c.Card, Data: []byte(c.Data)}
	if path, isFile := strings.CutPrefix(c.Data, "@"); isFile || path == "-" {
		if event.Data, err = input.ReadFile(path); err != nil {
			return fmt.Errorf("--event-data: %w", err)
		}
	}
	if err := event.Normalize(); err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var sent trigger.SentEvent
		switch err := a.Create(ctx, c.Path("events"), event, &sent); {
		case err != nil:
			return call.NoTenant(c.Tenant, err)
		case !c.ForPeople():
			return c.Print(a.Out, sent)
		case sent.Duplicate:
			return a.Say("event %d was sent before: it fires nothing again", sent.Seq)
		}
		return a.Say("event %d sent", sent.Seq)
	})
}

type eventsLsCmd struct {
	call.TenantFlag
	call.ListFlags
	call.APIFlags
}

// Run lists events.
func (c *eventsLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		return call.NoTenant(c.Tenant, c.List(ctx, a, c.Path("events"), url.Values{"order": {"desc"}}, view.EventColumns))
	})
}

type eventsShowCmd struct {
	Seq int64 `arg:"" help:"The event's number, from events ls."`
	call.TenantFlag
	call.OutputFlag
	call.APIFlags
}

// Run shows one event.
func (c *eventsShowCmd) Run(ctx context.Context, std output.Streams) error {
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, c.Path("events", strconv.FormatInt(c.Seq, 10)), nil, &text); err != nil {
			return call.Missing(err, "there is no event %d of tenant %s, or it has expired", c.Seq, c.Tenant)
		}
		return c.Show(a.Out, c.NameColumns(ctx, a, c.Path())(text), append(slices.Clone(view.EventColumns), output.Columns("TITLE:after.title", "COLUMN:after.column_id", "LABELS:after.labels", "ASSIGNED:after.assignees", "DATA:data")...)...)
	})
}
