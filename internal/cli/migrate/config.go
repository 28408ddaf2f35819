package migrate

import (
	"context"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// named matches the resources of format 1. Later ones have their name in their id.
var named = bson.M{"name": bson.M{"$exists": true}}

// identify gives a resource its new id, and reports whether it had to be renamed.
func (m *migration) identify(t *tenant, kind string, id *string, name string) (renamed bool) {
	t.refs(id)
	if tracker.NameOf(*id) == name {
		return false
	}
	m.warnf("the %s %s/%s of format 1 is renamed to %s, because a newer one has its name. Delete the one that you don't need", kind, t.id, name, tracker.NameOf(*id))
	return true
}

// oldResource is a resource that has only lost its name.
type oldResource[T any] struct {
	V    T      `bson:",inline"`
	Name string `json:"name"`
}

func (m *migration) boards(ctx context.Context) error {
	return each(ctx, m, collBoards, named, func(t *tenant, raw bson.Raw, old *oldResource[tracker.Board]) error {
		m.identify(t, "board", &old.V.ID, old.Name)
		save(m.writer, raw, &old.V)
		return nil
	})
}

func (m *migration) bots(ctx context.Context) error {
	return each(ctx, m, collBots, named, func(t *tenant, raw bson.Raw, old *oldResource[trigger.Bot]) error {
		b := &old.V
		m.identify(t, "bot", &b.ID, old.Name)
		if b.Replay == trigger.ReplaySafe {
			b.Replay = "" // defaults are not stored
		}
		if u, err := url.Parse(b.URL); err == nil && looksPrivate(u.Hostname()) {
			m.warnf("the bot %s/%s seems to have a private address, %s. Its launches fail unless you allow that with `serve --bot-networks`", t.id, b.Name(), u.Hostname())
		}
		save(m.writer, raw, b)
		return nil
	})
}

// looksPrivate judges a host without resolving it: the replicas may have other DNS servers.
func looksPrivate(host string) bool {
	if a, err := netip.ParseAddr(host); err == nil {
		return a.IsPrivate() || !a.IsGlobalUnicast()
	}
	dot := strings.LastIndexByte(host, '.')
	switch host[dot+1:] {
	case "localhost", "local", "internal", "svc", "lan":
		return true
	}
	return dot < 0
}

type oldHook struct {
	V            trigger.Hook `bson:",inline"`
	Name         string       `json:"name"`
	BoardID      string       `json:"board_id"`
	OpenColumn   string       `json:"open_column"`
	ClosedColumn string       `json:"closed_column"`
}

// hook returns a hook of either format in the current one.
func (t *tenant) hook(old *oldHook) trigger.Hook {
	h := old.V
	if old.Name != "" {
		h.ID = t.ref(h.ID)
		h.BoardID = t.ref(old.BoardID)
		h.Columns = trigger.HookColumns{Open: old.OpenColumn, Closed: old.ClosedColumn}
	}
	return h
}

func (m *migration) hooks(ctx context.Context) error {
	return each(ctx, m, collHooks, named, func(t *tenant, raw bson.Raw, old *oldHook) error {
		h := t.hook(old)
		m.identify(t, "hook", &h.ID, old.Name)
		// Format 1 accepted deliveries from any server.
		var card tracker.Card
		onBoard := bson.M{"$exists": true, "$in": bson.A{old.BoardID, h.BoardID}}
		found, err := findOne(ctx, m, collCards, bson.M{"tenant_id": t.id, "board_id": onBoard, "external.url": bson.M{"$exists": true}}, nil, &card)
		if err != nil {
			return err
		}
		if found && trigger.HostOf(card.External.URL) != "" && !h.IsOn(card.External.URL) {
			scheme, _, _ := strings.Cut(card.External.URL, "://")
			h.Server = scheme + "://" + trigger.HostOf(card.External.URL)
			m.warnf("the hook %s/%s gets `server: %s` from its cards. Add that to your triggers.yaml", t.id, h.Name(), h.Server)
		}
		m.warnf("if the webhooks of the hook %s/%s come from a GitHub App, they are ignored until you set its `repositories`", t.id, h.Name())
		save(m.writer, raw, &h)
		return nil
	})
}

type oldSubscription struct {
	V       trigger.Subscription `bson:",inline"`
	Name    string               `json:"name"`
	Enabled bool                 `json:"enabled"`
	BotID   string               `json:"bot_id"`
}

func (m *migration) subscriptions(ctx context.Context) error {
	return each(ctx, m, collSubscriptions, named, func(t *tenant, raw bson.Raw, old *oldSubscription) error {
		s := &old.V
		if m.identify(t, "trigger", &s.ID, old.Name) && old.Enabled && !s.Paused {
			s.Paused = true
			s.PausedBy = "system:migrate"
			s.PausedWhy = "the newer trigger " + old.Name + " may launch for the same changes"
			m.warnf("the trigger %s/%s is paused: %s", t.id, s.Name(), s.PausedWhy)
		}
		s.Disabled = !old.Enabled
		s.BotID = t.ref(old.BotID)
		boardID, _ := raw.Lookup("on", "board_id").StringValueOK()
		s.On.BoardID = t.ref(boardID)
		for i := range s.On.Actors {
			t.refs(&s.On.Actors[i])
		}
		s.When = t.expression(s.When)
		for _, texts := range []map[string]string{s.Args, s.Vars} {
			for name, text := range texts {
				texts[name] = t.template(text)
			}
		}
		if s.Mode == trigger.ModeDirect {
			s.Mode = ""
		}
		if s.MaxPerMinute != nil && *s.MaxPerMinute == trigger.MaxPerMinuteDefault {
			s.MaxPerMinute = nil
		}
		s.MaxPerCard = new(0) // format 1 had no limit
		// A discard now covers all rows up to its seq. In format 1 it covered only held ones, and
		// those have been discarded (tenant.row).
		s.Guard = trigger.Guard{FromSeq: s.Guard.FromSeq}
		edited := *s
		edited.Requires = nil // it may name "held", a feature of format 1 alone
		edited.Edited(s.UpdatedAt)
		s.Requires = edited.Requires
		if _, err := match.New(s); err != nil {
			m.warnf("the trigger %s/%s does not work in this version: %v", t.id, s.Name(), err)
		}
		save(m.writer, raw, s)
		return nil
	})
}

// oldProjection does not embed the current type, whose `columns` is a map.
type oldProjection struct {
	ID            string `json:"id"`
	Name          string `json:"name"`
	Revision      int64  `json:"revision"`
	Enabled       bool   `json:"enabled"`
	ActiveFromSeq int64  `json:"active_from_seq"`
	FromBoardID   string `json:"from_board_id"`
	ToBoardID     string `json:"to_board_id"`
	Columns       []struct {
		From string `json:"from"`
		To   string `json:"to"`
	} `json:"columns"`
	UpdatedAt time.Time `json:"updated_at"`
}

func (m *migration) projections(ctx context.Context) error {
	return each(ctx, m, collProjections, named, func(t *tenant, raw bson.Raw, old *oldProjection) error {
		p := trigger.Projection{
			TenantID: t.id, ID: old.ID, Revision: old.Revision, ActiveFromSeq: old.ActiveFromSeq, UpdatedAt: old.UpdatedAt,
			ProjectionSpec: trigger.ProjectionSpec{
				Disabled: !old.Enabled, FromBoardID: t.ref(old.FromBoardID), ToBoardID: t.ref(old.ToBoardID), Columns: map[string]string{},
			},
		}
		for _, pair := range old.Columns {
			p.Columns[pair.From] = pair.To
		}
		m.identify(t, "projection", &p.ID, old.Name)
		save(m.writer, raw, &p)
		return nil
	})
}
