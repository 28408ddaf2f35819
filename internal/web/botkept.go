package web

import (
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/web/internal/editor"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// botInputs has the fields that the form shows for each kind of bot, apart from runInputs.
var botInputs = map[trigger.BotKind][]string{
	trigger.BotHTTP:   {"method", "url", "replay", "reports", "may", "headers", "retry_for", "rate", "record", "names", "body", "answer"},
	trigger.BotSlack:  {"url", "record"},
	trigger.BotPull:   {"route", "may"},
	trigger.BotAMQP:   {"url", "reports", "amqp"},
	trigger.BotGitHub: {"github.repository", "github.workflow", "github.ref", "github.id_input"},
}

// runInputs are the fields that the form shows if showsRuns.
var runInputs = []string{"max_running", "silent_after", "max_duration", "retry_runs", "daily_budget"}

// showsRuns reports whether the form has the limits of runs for a bot.
func showsRuns(s *trigger.BotSpec) bool {
	return s.Kind == trigger.BotGitHub || s.KnowsRuns() && s.Kind != trigger.BotEcho
}

// Kept returns the fields of the bot that its form has no input for.
func (f *botForm) Kept() (out []string) {
	shown := append([]string{"kind", "for_members", "title"}, botInputs[f.KindOf()]...)
	if showsRuns(&f.BotSpec) {
		shown = append(shown, runInputs...)
	}
	fields := editor.FieldsOf(config.WithoutDefaults(f.BotSpec))
	for _, path := range slices.Sorted(maps.Keys(fields)) {
		if !slices.ContainsFunc(shown, func(name string) bool { return editor.Within(path, name) }) {
			out = append(out, path+": "+strings.Trim(fields[path], `"`))
		}
	}
	return out
}
