package customevents

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// chatInPrivate sends a mention with a reply, and what else a private channel has. It returns the event log.
func (r *replica) chatInPrivate() string {
	r.Helper()
	const message = `"type":"message","channel_type":"group",`
	r.slackEvent("Ev1", `"type":"app_mention","ts":"1.0","text":"<@UAPP> fix the login"`)
	r.slackEvent("Ev2", message+`"thread_ts":"1.0","ts":"2.0","text":"on mobile"`)
	r.slackEvent("Ev3", message+`"ts":"3.0","text":"a salary"`)
	r.slackEvent("Ev4", message+`"thread_ts":"3.0","ts":"4.0","text":"a bonus"`)
	r.slackEvent("Ev5", `"type":"reaction_added","reaction":"moneybag"`)
	r.idle()
	return r.call(http.StatusOK, "GET "+home+"/events", "")
}

func TestSlackStoresOnlyWhatIsWanted(t *testing.T) {
	t.Parallel()
	named := func(fields string) string {
		return slackByRequest(t) + "\n      - {name: named, do: {create: {board: work, title: Named}}, " + fields + "}\n"
	}
	for name, c := range map[string]struct {
		file   string
		stored []string
	}{
		"by default":         {file: slackByRequest(t)},
		"a named kind":       {named("on: {kinds: [slack.reaction_added]}"), []string{"moneybag"}},
		"a disabled trigger": {file: named("on: {kinds: [slack.message]}, disabled: true")},
		"include_restricted": {strings.Replace(slackByRequest(t), "auth: slack", "auth: slack\n        include_restricted: true", 1), []string{"salary", "bonus", "moneybag"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBothStores(t, func(t *testing.T, store trigger.Store) {
				t.Helper()
				log := start(t, store, c.file, "SLACK_SIGNING_SECRET").chatInPrivate()
				require.Contains(t, log, "fix the login")
				require.Contains(t, log, "on mobile")
				var stored []string
				for _, text := range []string{"salary", "bonus", "moneybag"} {
					if strings.Contains(log, text) {
						stored = append(stored, text)
					}
				}
				require.Equal(t, c.stored, stored)
			})
		})
	}
}
