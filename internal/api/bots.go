package api

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/plan/repair"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Bot is a bot (docs/bots.md).
type Bot struct {
	config.Named
	trigger.BotSpec
	SecretBody
	BotStatus `json:"status" readOnly:"true"`
}

// BotStatus is the status of a bot.
type BotStatus struct {
	Status
	RotatingSince time.Time       `json:"rotating_since,omitempty,omitzero" doc:"when the rotation of the secret began; until it ends, two secrets sign the launches"`
	Warnings      []match.Warning `json:"warnings,omitempty" doc:"settings that can't take effect"`
	ByMember      bool            `json:"by_member,omitempty" doc:"a member has created it, so members may change it"`
}

func newBot(_ *config.References, b *trigger.Bot) Bot {
	status := BotStatus{Status{Revision: b.Revision, UpdatedAt: b.UpdatedAt}, b.RotatingSince, lint.BotWarnings(&b.BotSpec), b.OfMembers()}
	return Bot{Named: config.Named{Name: b.Name()}, BotSpec: config.ShowBot(b.BotSpec), BotStatus: status}
}

func botResource(a *API) *resource[trigger.Bot, Bot] {
	return &resource[trigger.Bot, Bot]{
		API: a, kind: &config.Bots, save: a.botSave, remove: a.botDelete, foresee: a.foreseeBotEdit,
		create: "Create a bot.", replace: "Replace the bot's fields. The secret is kept if none is given, but an edit that sends a token elsewhere requires it again.",
		delete: "Delete a bot that no trigger launches. Its unfinished launches go to their triggers' present bots, or are held.",
		show:   newBot,
		warn:   a.warnOfAddress,
		parts:  func(b *Bot) (string, any, *string) { return b.Name, &b.BotSpec, &b.Secret },
	}
}

// botSave saves a bot. A members' bot records the caller, so that revoking that person can name it.
func (a *API) botSave(ctx context.Context, _, bot *trigger.Bot) ([]Dangling, error) {
	if bot.OfMembers() {
		bot.ChangedBy = caller(ctx).Name
	}
	return nil, a.Store.Bots().Save(ctx, bot)
}

func (a *API) botDelete(ctx context.Context, bot *trigger.Bot) ([]Dangling, error) {
	l, err := a.links(ctx, bot.TenantID)
	if err != nil {
		return nil, err
	}
	var users []string
	for _, s := range l.subscriptions {
		if s.BotID == bot.ID {
			users = append(users, s.Name())
		}
	}
	if len(users) > 0 && isMember(ctx) {
		return nil, huma.Error409Conflict("it is still used by " + wording.Plural(len(users), "trigger") + ": change or delete those first")
	}
	if len(users) > 0 {
		return nil, huma.Error409Conflict("the bot can't be deleted, because these triggers launch the bot: " + strings.Join(users, ", ") + "; delete them or give them another bot first")
	}
	if err := a.Store.Bots().Delete(ctx, bot.TenantID, bot.ID, bot.Revision); err != nil {
		return nil, err
	}
	a.discardAbandoned(ctx, bot.TenantID, "the trigger and its receiver were deleted", func(ctx context.Context) repair.Abandoned {
		return repair.AbandonedWithBot(ctx, a.Store, bot)
	})
	// Under a pause the bot's remaining rows would never end.
	if _, err := a.Dead.Resume(ctx, bot.TenantID, bot.ID); err != nil && !errors.Is(err, tracker.ErrNotFound) {
		a.Logger.Warn().Err(err).Str("tenant", bot.TenantID).Str("bot", bot.ID).Msg("API: the pause of a deleted bot could not be removed")
	}
	return l.danglingAfter(func(l *links) { delete(l.refs.Bots, bot.Name()) }), nil
}
