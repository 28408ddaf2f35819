package triggers

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// PauseTarget names one trigger, or a policy.
type PauseTarget struct {
	Name   string `arg:"" optional:"" help:"Its name."`
	Policy string `env:"-" help:"All triggers of this policy, instead of one trigger." placeholder:"NAME"`
	call.TenantFlag
}

// Validate is called by the parser.
func (t *PauseTarget) Validate() error {
	switch {
	case t.Name == "" && t.Policy == "":
		return errors.New("pass a trigger's name, or --policy NAME")
	case t.Name != "" && t.Policy != "":
		return errors.New("--policy can't be combined with a trigger's name")
	case t.Policy != "" && !tracker.ValidName(t.Policy):
		return errors.New("--policy must be the value of the file's key policy, such as housekeeping")
	}
	return nil
}

// postPolicy pauses or resumes the policy, and names the triggers that keep their own pause.
func (t *PauseTarget) postPolicy(ctx context.Context, a *call.APIClient, verb string, body any) (p api.PolicyPause, _ error) {
	err := a.Post(ctx, t.Path("policies", t.Policy, verb), body, &p)
	if call.IsStatus(err, http.StatusNotFound) {
		return p, fmt.Errorf("there is no policy %s in the tenant %s: `triggerd triggers ls` shows each trigger's policy", t.Policy, t.Tenant)
	}
	for _, kept := range p.Kept {
		a.Note("trigger %s stays paused until you resume it by name. It was paused by %s%s", kept.Name, wording.Who(kept.By), wording.Colon(kept.Note))
	}
	return p, err
}

func (c *subsPauseCmd) pausePolicy(ctx context.Context, a *call.APIClient) error {
	p, err := c.postPolicy(ctx, a, "pause", api.NoteBody{Note: c.Note})
	if err != nil {
		return err
	}
	return a.Say("policy %s is paused: the launches and actions of %s are held until you resume it", p.Policy, wording.Plural(len(p.Triggers), "trigger"))
}

// resumePolicy resumes the policy. became says what the body does with the held launches.
func (c *subsResumeCmd) resumePolicy(ctx context.Context, a *call.APIClient, body api.ResumeBody, became string) error {
	p, err := c.postPolicy(ctx, a, "resume", body)
	if err != nil {
		return err
	}
	held := 0
	for _, s := range p.Triggers {
		held += s.Released + s.Discarded
		noteTimers(a, c.Tenant, s)
	}
	return a.Say("policy %s: resumed %s, and %s %s", p.Policy, wording.Plural(len(p.Triggers), "trigger"), became, wording.Plural(held, "held launch"))
}

// noteTimers says what a discard has done to a trigger's timers.
func noteTimers(a *call.APIClient, tenant string, p api.SubscriptionPause) {
	if p.TimersRestarted > 0 {
		a.Note("trigger %s: %s started again from zero", p.Name, wording.Plural(p.TimersRestarted, "discarded timer"))
	}
	if p.TimersEnded > 0 {
		a.Note("trigger %[1]s closes or locks, so %[2]s did not start again. To restart all its timers: "+
			"triggerd triggers disable %[1]s --tenant %[3]s && triggerd triggers enable %[1]s --tenant %[3]s",
			p.Name, wording.Plural(p.TimersEnded, "discarded timer"), tenant)
	}
}
