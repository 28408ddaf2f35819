// Package connecting prints the steps of a connection to a tracker, while it is set up or checked.
package connecting

import (
	"bufio"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
)

// pingWait is how long GitHub may take to send the first webhook.
const pingWait = 10 * time.Second

// Progress shows how a new connection proceeds.
type Progress struct {
	call.TenantFlag
	Wait time.Duration
	// Pings is set if the tracker sends a first webhook by itself.
	Pings bool
}

// Report prints a connection, the webhook that a person has to add, and then follows its steps.
func (c Progress) Report(ctx context.Context, a *call.APIClient, made *api.Connected) error {
	lines := []string{"The connection " + made.Hook.Name + " creates cards on the board " + made.Hook.BoardID + "."}
	switch other, _ := providers.ConnectableNamed(made.Hook.Provider); {
	case !made.NeedsWebhook():
	case other != nil:
		lines = append(lines,
			"Add a webhook on "+made.Hook.Title()+" with "+provider.GuideOf(other).Webhook+". Its secret is not shown again.",
			"  URL     "+made.Address, "  Secret  "+made.Hook.Secret)
	default:
		lines = append(lines,
			"Add a webhook on GitHub. Its secret is not shown again.",
			"  Payload URL   "+made.Address, "  Content type  application/json", "  Secret        "+made.Hook.Secret, "  Events        "+githubconnect.EventNames(&made.Hook.HookSpec))
	}
	if err := a.SayAll(lines); err != nil {
		return err
	}
	for _, warning := range made.Hook.Warnings {
		a.Note("warning: %s", warning)
	}
	return c.follow(ctx, a, made.Hook.Name, made.Steps)
}

// follow prints the steps, and how those go on that wait for something. If no webhook comes, it looks for the
// reason.
func (c Progress) follow(ctx context.Context, a *call.APIClient, hook string, steps []githubconnect.Step) error {
	said := make(map[string]string)
	bad, waits, noWebhook := false, false, false
	show := func(steps []githubconnect.Step, all bool) error {
		waits, noWebhook = false, false
		for _, s := range steps {
			pending := s.State == githubconnect.Waits && (c.Pings || s.Name != "deliveries")
			waits = waits || (pending && s.Name != "webhook" && s.Name != "permissions")
			noWebhook = noWebhook || (pending && s.Name == "deliveries")
			bad = bad || s.State == githubconnect.Failed
			how := string(s.State)
			if s.State == githubconnect.Waits {
				how += s.Text // how far it is
			}
			if all || said[s.Name] != how {
				said[s.Name] = how
				if err := printStep(a, &s); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if err := show(steps, true); err != nil {
		return err
	}
	every := time.NewTicker(time.Second)
	defer every.Stop()
	look := func() error {
		a.Note("No webhook has arrived from GitHub. Connection status:")
		bad, err := (&CheckCmd{Hook: hook, TenantFlag: c.TenantFlag, OutputFlag: call.OutputFlag{Output: "table"}}).check(ctx, a, hook)
		if err == nil && bad {
			err = exit.ErrTroubles
		}
		return err
	}
	ping := time.After(min(pingWait, c.Wait))
	within, cancel := context.WithTimeout(ctx, c.Wait)
	defer cancel()
	for waits && !bad {
		select {
		case <-ping:
			if noWebhook {
				return look()
			}
			continue
		case <-within.Done():
			if noWebhook && ctx.Err() == nil {
				return look()
			}
			a.Note("This continues in the background: `triggerd connections check %s%s` shows the progress.", hook, a.TenantHint(ctx, c.Tenant))
			return nil
		case <-every.C:
		}
		var now api.Checked
		if _, err := a.Get(within, c.Path("hooks", hook, "check"), url.Values{"lately": {"true"}}, &now); err != nil {
			if within.Err() != nil {
				continue
			}
			return err
		}
		if err := show(now.Steps, false); err != nil {
			return err
		}
	}
	if bad {
		return exit.ErrTroubles
	}
	return nil
}

// printStep prints a step, and what to do about it.
func printStep(a *call.APIClient, s *githubconnect.Step) error {
	if s.Name == "columns" {
		a.Note("%s", s.Text)
		return nil
	}
	mark, colour := "✓", "32"
	switch s.State {
	case githubconnect.Waits:
		mark, colour = "…", "33"
	case githubconnect.Failed:
		mark, colour = "✗", "31"
	case githubconnect.OK:
	}
	if output.Colourful(a.Out) {
		mark = "\x1b[" + colour + "m" + mark + "\x1b[0m"
	}
	var out strings.Builder
	if err := output.PrintTexts(&out, [][2]string{{"", s.Text + "."}, {"", s.Do}, {"", s.Link}}); err != nil {
		return err
	}
	lines := bufio.NewScanner(strings.NewReader(out.String()))
	for first := true; lines.Scan(); first = false {
		head := mark
		if !first {
			head = " "
		}
		if _, err := fmt.Fprintln(a.Out, head+strings.TrimPrefix(lines.Text(), " ")); err != nil {
			return err
		}
	}
	return nil
}

// HasFailed reports whether a step with one of the names has failed; without names, any step.
func HasFailed(steps []githubconnect.Step, names ...string) bool {
	return slices.ContainsFunc(steps, func(s githubconnect.Step) bool {
		return s.State == githubconnect.Failed && (names == nil || slices.Contains(names, s.Name))
	})
}

// RequireWrites turns the warning of a token that can't write into a failure, for a caller whose triggers write.
func RequireWrites(steps []githubconnect.Step) {
	for i := range steps {
		if s := &steps[i]; s.Name == "writes" && s.State == githubconnect.Waits {
			s.Name = "permissions"
			s.State = githubconnect.Failed
		}
	}
}
