package web

import (
	"html/template"
	"net/http"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// memberPages are the routes of a tenant that a member may use. The API decides what each of them shows and changes.
var memberPages = []string{
	"", "/stream", "/upcoming", "/welcome",
	"/boards", "/boards/{board}", "/boards/{board}/new-card", "/boards/{board}/cards/{card}", "/boards/{board}/sweeps",
	"/cards/{card}", "/cards/{card}/edit", "/cards/{card}/move", "/cards/{card}/moves", "/cards/{card}/comments", "/cards/{card}/labels",
	"/cards/{card}/assignees", "/cards/{card}/blockers", "/cards/{card}/due", "/cards/{card}/relabel", "/cards/{card}/delete",
	"/triggers", "/triggers/new", "/triggers/new/preview", "/triggers/{name}", "/triggers/{name}/preview", "/triggers/{name}/run-all",
	"/triggers/{name}/undo", "/triggers/{name}/{change}", "/templates/{name}", "/templates/{name}/preview",
	"/bots", "/bots/new", "/bots/{name}", "/bots/{name}/edit", "/bots/{name}/test", "/bots/{name}/pause", "/bots/{name}/resume",
	"/bots/{name}/delete", "/bots/{name}/secret",
	"/runs", "/runs/{effect}", "/runs/{effect}/outcome", "/runs/{effect}/answer", "/runs/{effect}/accept", "/runs/{effect}/{action}",
	"/attention", "/attention/mine", "/attention/count", "/attention/notifications",
}

// forMembers reports whether a member may use the route with a pattern of http.ServeMux.
func forMembers(pattern string) bool {
	_, path, _ := strings.Cut(pattern, " ")
	page, ofTenant := strings.CutPrefix(path, "/w/{tenant}")
	return path == "/{$}" || (ofTenant && slices.Contains(memberPages, page))
}

func (c *call) isMember() bool { return c.Me != nil && c.Me.Role == trigger.RoleMember }

// inWords returns the text for the visitor's role.
func (c *call) inWords(forOperators, forMembers string) string {
	if c.isMember() {
		return forMembers
	}
	return forOperators
}

// HasOwnBoard reports whether the tenant has a board that no application shows. After an error, it has none.
func (v *view) HasOwnBoard() bool {
	boards, _ := v.call.boards()
	return slices.ContainsFunc(boards, func(b api.Board) bool { return !b.Declared })
}

// setSubject says whether members may change what the page is about. If not, it is read-only for them.
func (c *call) setSubject(openToMembers bool) { c.readOnly = c.isMember() && !openToMembers }

// CanChange is CanEdit for one of several things on a page. openToMembers says whether members may change it.
func (v *view) CanChange(openToMembers bool) bool {
	if v.Member {
		return openToMembers
	}
	return v.CanEdit
}

// OffersKind reports whether the visitor may create a kind of bot.
func (v *view) OffersKind(kind trigger.BotKind) bool {
	return !v.Member || slices.Contains([]trigger.BotKind{"", trigger.BotHTTP, trigger.BotSlack}, kind)
}

// startableByMembers reports whether a member may resume, run or delete a trigger.
func startableByMembers(s *api.Subscription) bool { return s.ByMember && !s.PausedByEditor }

// triggerSummary is what a member sees of another's trigger.
type triggerSummary struct {
	*api.Subscription
	Sentence template.HTML
	Log      []triggerDeed
	Why      *triggerWhy
}

func (c *call) triggerSummary(d *triggerPage) (*page, error) {
	if c.hides(d.Stored) {
		return errorPage(http.StatusNotFound, httpcall.NotFound), nil
	}
	log, err := c.triggerLog(d.Stored)
	if err != nil {
		return nil, err
	}
	data := &triggerSummary{Subscription: d.Stored, Sentence: styled(d.Rule(&d.Stored.SubscriptionSpec).Sentence()).html(), Log: log}
	data.Why, err = c.triggerWhy(d.Stored)
	return &page{Template: "trigger-summary", Title: c.shownName(d.Stored), Tab: "triggers", Data: data}, err
}

// adviceOnWait returns what the visitor can do about a launch that waits. A member can't start a runner.
func (q *whyNot) adviceOnWait() string {
	if q.isMember() && waitcause.Of(q.x.Wait).EndedBy == waitcause.ByRunner {
		return ""
	}
	return q.plain().More
}

// usableFixes returns the buttons that the visitor may use.
func (q *whyNot) usableFixes(fixes []fix) []fix {
	if !q.isMember() {
		return fixes
	}
	if startableByMembers(q.s) {
		return q.askingFirst(fixes)
	}
	return slices.DeleteFunc(fixes, func(f fix) bool { return !f.Link && !strings.HasPrefix(f.To, q.d.At) })
}
