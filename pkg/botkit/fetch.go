package botkit

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// fetched is the answer to a fetch.
type fetched struct {
	Launches    []fetchedLaunch `json:"launches"`
	SilentAfter int             `json:"silent_after_seconds"`
	Finished    []string        `json:"finished"`
}

type fetchedLaunch struct {
	Key  string          `json:"key"`
	Body json.RawMessage `json:"body"`
}

// fetchRequest is the body of a fetch.
type fetchRequest struct {
	Fetch        string                 `json:"fetch"`
	Instance     string                 `json:"instance"`
	Wait         int                    `json:"wait"`
	Keeps        []string               `json:"keeps,omitempty"`
	For          []string               `json:"for,omitempty"`
	ListFinished bool                   `json:"list_finished,omitempty"`
	Busy         bool                   `json:"busy,omitempty"`
	Repositories []string               `json:"repositories,omitempty"`
	Stranded     []trigger.Stranded     `json:"stranded,omitempty"`
	Ended        []trigger.EndedProcess `json:"ended,omitempty"`
	Resume       []trigger.BaseWait     `json:"resume,omitempty"`
}

// The limits of what a fetch reports as stranded.
const (
	strandedMax         = 20
	strandedDirBytes    = 1024
	strandedReasonBytes = 500
)

// fetch sends one fetch. A busy one gets no launches, and only renews the kept cards.
func (p *Puller) fetch(ctx context.Context, api *client.Client, self *process, id string, busy bool) (got fetched, err error) {
	if p.CheckServer != nil {
		if err := p.CheckServer(); err != nil {
			return got, err
		}
	}
	request := fetchRequest{Fetch: id, Instance: p.Instance, For: p.For, Wait: int(fetchWait.Seconds()), Busy: busy}
	if p.Keeps != nil {
		request.Keeps = p.Keeps()
		request.Keeps = request.Keeps[:min(len(request.Keeps), keepsMax)]
	}
	if p.Finished != nil && (len(request.Keeps) > 0 || p.Parallel > 1) { // a concurrent run may add a card
		request.ListFinished = true
		request.Wait = int(keepWait.Seconds())
	}
	if p.Resume != nil {
		request.Resume = p.Resume()
		request.Resume = request.Resume[:min(len(request.Resume), keepsMax)]
	}
	request.Repositories = p.Repositories
	request.Stranded = p.stranded()
	path := client.Path("tenants", p.Tenant, "bots", p.Bot, "fetch")
	if request.Ended = self.ended; len(request.Ended) > 0 {
		request.Wait = int(keepWait.Seconds())
	}
	err = api.Post(ctx, path, request, &got)
	if err == nil {
		self.fetched()
		p.dropMisrouted(&got)
	}
	return got, err
}

// stranded returns what Stranded reports, within the limits of a fetch.
func (p *Puller) stranded() (list []trigger.Stranded) {
	if p.Stranded == nil {
		return nil
	}
	all := p.Stranded()
	for _, s := range all[:min(len(all), strandedMax)] {
		s.Dir = tracker.ClipWithin(redact.OneLine(s.Dir), strandedDirBytes)
		s.Reason = tracker.ClipWithin(redact.OneLine(redact.Secrets(s.Reason)), strandedReasonBytes)
		list = append(list, s)
	}
	return list
}

// dropMisrouted removes the launches of other repositories, in case a server has ignored Repositories.
// They return to the server when their lease ends.
func (p *Puller) dropMisrouted(got *fetched) {
	got.Launches = slices.DeleteFunc(got.Launches, func(l fetchedLaunch) bool {
		var body trigger.LaunchBody
		if len(p.Repositories) == 0 || json.Unmarshal(l.Body, &body) != nil {
			return false
		}
		repository := body.Repository()
		if repository == "" || slices.ContainsFunc(p.Repositories, func(own string) bool { return trigger.ParseRepository(own) == repository }) {
			return false
		}
		p.failed(nil, fmt.Errorf("the server sent the launch %s of another repository, %s, which was not started", l.Key, repository))
		return true
	})
}
