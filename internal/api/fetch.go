package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Fetcher hands out launches of bots that fetch them. A running replica has one.
type Fetcher interface {
	Fetch(ctx context.Context, bot *trigger.Bot, f engine.Fetch) ([]engine.Fetched, error)
}

// FetchBody asks for launches.
type FetchBody struct {
	Fetch        string   `json:"fetch" pattern:"^[A-Za-z0-9-]{8,64}$" doc:"a new id for each fetch. Reuse it until you get a response: a retry returns the same launches"`
	Instance     string   `json:"instance" minLength:"1" maxLength:"100" pattern:"^[!-~]+$" doc:"the name of the instance that fetches. At most 100 can fetch at the same time"`
	Max          int      `json:"max,omitempty" minimum:"1" maximum:"100" default:"1" doc:"the maximum number of launches to return"`
	Wait         int      `json:"wait,omitempty" minimum:"0" maximum:"60" doc:"how many seconds to wait for a launch"`
	Keeps        []string `json:"keeps,omitempty" maxItems:"100" maxLength:"255" doc:"the ids of cards whose launches are reserved for this instance, until it omits them or has not fetched for 90 seconds"`
	For          []string `json:"for,omitempty" maxItems:"20" maxLength:"255" doc:"fetch only the launches that these people caused, and those of keeps. The names are as in a trigger's on.actors"`
	Busy         bool     `json:"busy,omitempty" doc:"return immediately and without launches. An instance without a free slot uses this to renew the other fields"`
	ListFinished bool     `json:"list_finished,omitempty" doc:"list the finished cards among keeps in the response"`

	Repositories []string           `json:"repositories,omitempty" maxItems:"100" maxLength:"255" doc:"fetch only the launches of these repositories, each as OWNER/NAME or a URL"`
	Stranded     []trigger.Stranded `json:"stranded,omitempty" maxItems:"20" doc:"the worktrees of finished cards that need attention, until the instance omits them or has not fetched for 90 seconds"`

	Ended  []trigger.EndedProcess `json:"ended,omitempty" maxItems:"20" doc:"earlier processes of this instance that are certainly gone. The runs that they still hold end"`
	Resume []trigger.BaseWait     `json:"resume,omitempty" maxItems:"100" doc:"the launches that are deferred for one of these red bases become due"`
}

// fetchedLaunch is a launch for the instance that fetched it. Work begins when the first report to
// its report_url was accepted.
type fetchedLaunch struct {
	Key        string          `json:"key" doc:"the same in every attempt"`
	Attempt    int             `json:"attempt"`
	Generation int             `json:"generation"`
	Body       json.RawMessage `json:"body" doc:"what a bot of the kind http receives"`
}

// fetchedPage has the launches of one fetch.
type fetchedPage struct {
	Launches []fetchedLaunch `json:"launches"`
	// SilentAfter is the bot's silent_after, in seconds.
	SilentAfter int      `json:"silent_after_seconds" doc:"a run that does not report for this long is lost, and the instance must stop it"`
	Finished    []string `json:"finished,omitempty" doc:"with list_finished: the cards of keeps that are in a terminal column or do not exist"`
	Features    []string `json:"features,omitempty" doc:"with launches: red_base says that their reports may have that field"`
}

// marshalResponse writes a response as JSON. Fetched launches keep their bytes, as they do for an HTTP bot.
func marshalResponse(w io.Writer, response any) error {
	page, ok := response.(fetchedPage)
	if !ok {
		return huma.DefaultJSONFormat.Marshal(w, response)
	}
	bodies := make([]*json.RawMessage, len(page.Launches))
	for i := range page.Launches {
		bodies[i] = &page.Launches[i].Body
	}
	text, err := trigger.EncodeVerbatim(page, bodies...)
	if err == nil {
		_, err = fmt.Fprintln(w, text)
	}
	return err
}

// Instance is a process that fetches launches of a bot.
type Instance struct {
	Name  string    `json:"name"`
	At    time.Time `json:"at" doc:"when it last fetched"`
	Keeps []string  `json:"keeps,omitempty"`
	For   []string  `json:"for,omitempty" doc:"the people whose launches it fetches"`
	Has   []Effect  `json:"has" doc:"the launches that it holds"`

	Repositories []string `json:"repositories,omitempty" doc:"the repositories whose launches it fetches; absent if it fetches all"`
}

func (a *API) registerFetch(api *routeTable) {
	path := "/v1/tenants/{tenant}/bots/{name}"
	onPost(api, path+"/fetch", func(ctx context.Context, in *struct {
		ResourceInput
		Body FetchBody
	},
	) (*one[fetchedPage], error) {
		bot, err := a.Store.Bots().Get(ctx, in.Tenant, in.Name)
		switch {
		case err != nil:
			return nil, a.fail(err)
		case bot.Kind != trigger.BotPull:
			return nil, huma.Error409Conflict("triggerd launches this bot itself: only bots of the kind pull fetch their launches")
		case a.Fetcher == nil:
			return nil, huma.Error409Conflict("fetching launches requires a running server")
		case !a.reports():
			return nil, huma.Error409Conflict("the server has no seal key, so bots can't report, and would receive the same launch repeatedly: start it with one")
		}
		fetch, err := in.Body.parse()
		if err != nil {
			return nil, a.refuse(err)
		}
		ctx, cancel := context.WithTimeout(ctx, time.Duration(in.Body.Wait)*time.Second+fetchTimeout)
		defer cancel()
		wait, stop := context.WithTimeout(ctx, max(time.Duration(in.Body.Wait)*time.Second, time.Millisecond))
		defer stop()
		got, err := a.Fetcher.Fetch(wait, bot, fetch)
		if err != nil {
			return nil, a.refuse(err)
		}
		if len(got) > 0 { // meanwhile the token may have been revoked
			if err := a.checkToken(ctx); err != nil {
				return nil, err
			}
		}
		out := fetchedPage{Launches: []fetchedLaunch{}, SilentAfter: int(bot.SilentFor().Seconds())}
		for _, l := range got {
			out.Launches = append(out.Launches, fetchedLaunch{l.Key, l.Attempt, l.Generation, json.RawMessage(l.Body)})
		}
		if len(got) > 0 {
			out.Features = []string{trigger.FeatureRedBase}
		}
		if in.Body.ListFinished && len(in.Body.Keeps) > 0 {
			if out.Finished, err = a.finishedCards(ctx, in.Tenant, in.Body.Keeps); err != nil {
				return nil, a.fail(err) // the repeated fetch returns the same launches
			}
		}
		return &one[fetchedPage]{out}, nil
	}, named("fetch-launches", "Fetch launches for a bot of the kind pull, with long polling. Each is leased to the instance for two minutes; its first report starts the run."),
		botReads(botInPath), func(o *huma.Operation) { o.MaxBodyBytes = fetchMaxBytes }, longLived, newCallLimit(fetchesMax, false).apply, func(o *huma.Operation) { mark(o, "not_audited", true) }) // the effects tell who has what

	onGet(api, path+"/instances", func(ctx context.Context, in *struct{ ResourceInput }) (*one[Page[Instance]], error) {
		bot, err := a.Store.Bots().Get(ctx, in.Tenant, in.Name)
		if err != nil {
			return nil, a.fail(err)
		}
		all, err := a.Store.Instances().List(ctx, in.Tenant)
		if err != nil {
			return nil, a.fail(err)
		}
		rows, err := a.Store.EffectList(ctx, trigger.EffectQuery{TenantID: in.Tenant, SlotsOf: bot.ID})
		if err != nil {
			return nil, a.fail(err)
		}
		page := Page[Instance]{Items: []Instance{}}
		for i := range all {
			if all[i].BotID != bot.ID {
				continue
			}
			item := Instance{Name: all[i].Name, At: all[i].At, Keeps: all[i].Keeps, For: all[i].For, Repositories: all[i].Repositories, Has: []Effect{}}
			for j := range rows {
				if rows[j].Worker == item.Name {
					item.Has = append(item.Has, newEffect(&rows[j]))
				}
			}
			page.Items = append(page.Items, item)
		}
		slices.SortFunc(page.Items, func(a, b Instance) int { return b.At.Compare(a.At) })
		return &one[Page[Instance]]{page}, nil
	}, named("list-instances", "List the instances that fetch the bot's launches, and the launches that each holds."), botReads(botInPath))
}

// parse returns the fetch with its people and repositories in the form in which they are compared.
func (b *FetchBody) parse() (f engine.Fetch, err error) {
	f = engine.Fetch{ID: b.Fetch, Instance: b.Instance, Max: b.Max, Keeps: b.Keeps, Busy: b.Busy, Ended: b.Ended, Resume: b.Resume}
	for i, text := range b.Repositories {
		repository := trigger.ParseRepository(text)
		if repository == "" {
			return f, tracker.Fieldf(fmt.Sprintf("repositories[%d]", i), "must be a repository such as octo/hello, or its URL")
		}
		if !slices.Contains(f.Repositories, repository) {
			f.Repositories = append(f.Repositories, repository)
		}
	}
	for _, s := range b.Stranded {
		s.Reason = redact.Secrets(s.Reason)
		f.Stranded = append(f.Stranded, s)
	}
	f.For, err = personKeys(b.For)
	return f, err
}

// personKeys returns the keys of the people whom a fetch names.
func personKeys(names []string) (keys []string, err error) {
	for _, name := range names {
		key := tracker.PersonKey(name)
		if key == "" || strings.HasPrefix(tracker.Fold(name), "bot:") {
			return nil, tracker.Fieldf("for", "must name people, such as mona. A runner without it gets the launches that no person caused")
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// finishedCards returns the ids of those cards that are in a terminal column or do not exist.
func (a *API) finishedCards(ctx context.Context, tenantID string, ids []string) ([]string, error) {
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(a.Store), tenantID, ids)
	if err != nil {
		return nil, err
	}
	var boardIDs []string
	for _, c := range cards {
		boardIDs = append(boardIDs, c.BoardID)
	}
	boards, err := declared.ReadBoards(ctx, a.Store.Boards(), tenantID, boardIDs...)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		return slices.ContainsFunc(cards, func(c *tracker.Card) bool {
			return c.ID == id && !boards[c.BoardID].IsFinished(c.ColumnID, c.Labels)
		})
	}), nil
}

const (
	// fetchTimeout is how long a fetch may take, besides waiting.
	fetchTimeout = 10 * time.Second
	// fetchMaxBytes is the largest body of a fetch.
	fetchMaxBytes = 64 << 10
	// fetchesMax is how many fetches of a tenant may wait on a replica.
	fetchesMax = 500
)

// reports says whether there is a key for the URLs to which bots report.
func (a *API) reports() bool {
	signer, ok := a.Sealer.(trigger.Signer)
	return ok && len(signer.MACs("")) > 0
}
