package web

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// limitInput is the input for one of a tenant's member_limits.
type limitInput struct{ Name, Label, Value, Placeholder string }

// limitsData is the form for a tenant's member_limits.
type limitsData struct{ Inputs []limitInput }

// limitValues returns the value of each limit's input, by the input's name.
func limitValues(limits *trigger.MemberLimits) map[string]string {
	values := make(map[string]string)
	for _, f := range member.LimitFields(limits) {
		values[limitInputName(f)] = string(*f.Limit)
	}
	return values
}

var limitLabels = map[string]string{"triggers": "Triggers", "bots": "Bots", "runs_per_month": "Runs per month"}

// limitInputName is the path of the field, so that the API's error stands at its input.
func limitInputName(f member.LimitField) string { return "member_limits." + f.Name }

// memberLimits shows an admin the limits of the tenant's members.
func (p *Pages) memberLimits(c *call) (*page, error) {
	if c.Me.Role != trigger.RoleAdmin {
		return errorPage(http.StatusNotFound, httpcall.NotFound), nil
	}
	var tenant ops.TenantStatus
	etag, err := c.api.Get(c.Context(), c.path(), nil, &tenant)
	if err != nil {
		return nil, err
	}
	begin(c, etag, limitValues(&tenant.MemberLimits))
	data := &limitsData{}
	effective := member.LimitFields(&tenant.EffectiveMemberLimits)
	for i, own := range member.LimitFields(&tenant.MemberLimits) {
		input := limitInput{Name: limitInputName(own), Label: limitLabels[own.Name], Value: string(*own.Limit), Placeholder: "the server’s default"}
		if limit := *effective[i].Limit; input.Value == "" && limit != "" {
			input.Placeholder = string(limit) + " by default"
		} else if input.Value == "" {
			input.Placeholder = "unlimited by default"
		}
		data.Inputs = append(data.Inputs, input)
	}
	return &page{Template: "member-limits", Title: "Members’ limits", Tab: "overview", Main: "page narrow", Data: data}, nil
}

func (p *Pages) memberLimitsSave(c *call) (string, error) {
	var limits trigger.MemberLimits
	change := edit[map[string]string]{
		mine:   make(map[string]string),
		labels: make(map[string]string),
		read: func() (map[string]string, string, error) {
			var tenant ops.TenantStatus
			etag, err := c.api.Get(c.Context(), c.path(), nil, &tenant)
			return limitValues(&tenant.MemberLimits), etag, err
		},
		write: func(values map[string]string, etag string) error {
			for _, f := range member.LimitFields(&limits) {
				*f.Limit = trigger.Limit(values[limitInputName(f)])
			}
			_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodPut, Path: c.path(), Body: api.TenantBody{MemberLimits: &limits}, IfMatch: etag}, nil)
			return err
		},
	}
	for _, f := range member.LimitFields(&limits) {
		name := limitInputName(f)
		change.mine[name] = strings.TrimSpace(c.PostForm.Get(name))
		change.labels[name] = limitLabels[f.Name]
	}
	kept, err := change.save(c)
	c.say("The limits were saved." + kept)
	return c.to("settings", "limits"), err
}

// checkRoom rejects a template whose triggers exceed a member's limit. The API's error would also count those that
// were added first, and that are then deleted.
func (c *call) checkRoom(stored []api.Subscription, adding int) error {
	if !c.isMember() || adding == 1 {
		return nil
	}
	var tenant ops.TenantStatus
	if _, err := c.api.Get(c.Context(), c.path(), nil, &tenant); err != nil {
		return err
	}
	have := 0
	for i := range stored {
		if stored[i].ByMember {
			have++
		}
	}
	most, limited := tenant.EffectiveMemberLimits.Triggers.Count()
	if !limited || have+adding <= most {
		return nil
	}
	advice := "ask for a higher limit"
	if adding <= most {
		advice = fmt.Sprintf("delete %d first, or %s", have+adding-most, advice)
	}
	detail := fmt.Sprintf("your limit is %s, you have %d, and this template adds %d: %s", wording.Plural(most, "trigger"), have, adding, advice)
	return &client.Error{Status: http.StatusConflict, Problem: true, Detail: detail}
}
