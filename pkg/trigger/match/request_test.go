package match_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func templateOf(t *testing.T, text string) (out trigger.Template) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &out), text)
	return out
}

func bodyOf(t trigger.Template, l *match.Launch) (string, error) {
	return match.StoredBot(&trigger.BotSpec{Body: t}).Body(l)
}

func launchOf(title, body string) *match.Launch {
	external := &tracker.External{Provider: "github", Repo: "octo/hello", Number: 12, URL: "https://github.com/octo/hello/issues/12"}
	e := event(tracker.KindMoved, nil, &tracker.Snapshot{Title: "as it was", Labels: []string{"bug"}, ColumnID: "ready", External: external})
	e.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
	return &match.Launch{
		Event: e, Key: "acme/000000000012|ship~m2x7ab",
		Card: &tracker.Card{ID: "c1", Title: title, Body: body, External: external}, Args: map[string]string{"model": "large"},
	}
}

// Whatever people write into a card, the request stays the JSON that its template is.
func TestBodiesAreValidJSON(t *testing.T) {
	t.Parallel()
	const title, body = `Say "hi" to {"a": 1}, ${card.body} & <b>`, "line one\n\t\"two\" \\ \u2028 é 😀\x01"
	template := templateOf(t, `{"prompt": {"text": "${card.title}\n\n${card.body}"}, "n": 12345678901234567890, "auto": false, "none": null,
		"list": ["${card.name}", "${card.url}", "${card.column} ${card.external.number}"], "by": "${actor.id}", "model": "${args.model}", "key": "${key}", "price": "$${5}"}`)
	text, err := bodyOf(template, launchOf(title, body))
	require.NoError(t, err)
	require.JSONEq(t, `{"prompt": {"text": `+quoted(t, title+"\n\n"+body)+`}, "n": 12345678901234567890, "auto": false, "none": null,
		"list": ["octo/hello#12", "https://github.com/octo/hello/issues/12", "ready 12"], "by": "mona", "model": "large",
		"key": "acme/000000000012|ship~m2x7ab", "price": "${5}"}`, text)
	require.Contains(t, text, `12345678901234567890`, "numbers stay as they are written")
	require.NotContains(t, text, "\n")

	text, err = bodyOf(templateOf(t, `"Card ${card.name}:\n${card.title}"`), launchOf(title, body))
	require.NoError(t, err)
	require.Equal(t, "Card octo/hello#12:\n"+title, text, "a text is sent as it is")
}

func quoted(t *testing.T, text string) string {
	t.Helper()
	out, err := json.Marshal(text)
	require.NoError(t, err)
	return string(out)
}

func FuzzBodyIsValidJSON(f *testing.F) {
	f.Add(`"}`, "\n\x00\xff")
	f.Fuzz(func(t *testing.T, title, body string) {
		text, err := bodyOf(`{"a":"x ${card.title}","b":["${card.body}"]}`, launchOf(title, body))
		if err != nil {
			return // too long
		}
		var got struct {
			A string
			B []string
		}
		if err := json.Unmarshal([]byte(text), &got); err != nil || got.A != "x "+strings.ToValidUTF8(title, "\ufffd") && len(title) == len(strings.ToValidUTF8(title, "")) || len(got.B) != 1 {
			t.Fatalf("%q %q: %s %v", title, body, text, err)
		}
	})
}

// It does not matter how a template was written.
func TestTemplatesThatAreTheSame(t *testing.T) {
	t.Parallel()
	want := templateOf(t, `{"a":"<b>","c":[1]}`)
	for _, same := range []string{`{ "c" : [1], "a": "\u003cb>" }`, `"{\"a\": \"<b>\", \"c\": [1]}"`} {
		require.Equal(t, want, templateOf(t, same))
	}
	out, err := json.Marshal(struct {
		Body trigger.Template `json:"body"`
	}{want})
	require.NoError(t, err)
	require.JSONEq(t, `{"body":{"a":"<b>","c":[1]}}`, string(out))
	require.Empty(t, templateOf(t, "null"))
	text, ok := templateOf(t, `"[triggerd] moved"`).Text()
	require.True(t, ok)
	require.Equal(t, "[triggerd] moved", text)
	_, ok = want.Text()
	require.False(t, ok)
}

func TestBodiesAreCheckedWhenSaved(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"prompt": {"text": "${card.titel}"}}`: "body.prompt.text: line 1, column 7: undefined field 'titel'",
		`{"list": ["a", "${"]}`:                 "body.list[1]: line 1, column 1: ${ has no closing }",
		`{"a b": "${args}"}`:                    `body["a b"]: line 1, column 3: must yield a string`,
		`{"a": "${card}"}`:                      "body.a: line 1, column 3: is an object: name one of its fields",
		`{"a": "${secret}"}`:                    "body.a: line 1, column 3: ${secret} is allowed only in a bot's url and headers",
		`"{\"text\": ${card.title}}"`:           "body: must be a string or valid JSON",
		`""`:                                    "body: must be a string or valid JSON",
		strings.Repeat("[", 30) + strings.Repeat("]", 30):                              "must not have more than 20 nested levels",
		`{"a": "` + strings.Repeat("x", 33<<10) + `"}`:                                 "body: must have at most 32768 bytes",
		`["` + strings.Repeat(`${1}`, 60) + `", "` + strings.Repeat(`${1}`, 60) + `"]`: "body[1]: at most 100 expressions",
	} {
		found := match.BotFaults(&trigger.Bot{BotSpec: trigger.BotSpec{Body: templateOf(t, text)}})
		require.NotEmpty(t, found, text)
		require.Contains(t, found[0].Field+": "+found[0].Want, want, text)
	}
	require.Empty(t, match.BotFaults(&trigger.Bot{}))
}

func TestBodiesThatCantBeRendered(t *testing.T) {
	t.Parallel()
	_, err := bodyOf(templateOf(t, `{"task": "${args.task}"}`), launchOf("t", "b"))
	require.ErrorContains(t, err, "body.task: no such key: task")
	_, err = bodyOf(templateOf(t, `["${card.body}${card.body}", "${card.body}"]`), launchOf("t", strings.Repeat("x", tracker.BodyMaxBytes)))
	require.ErrorContains(t, err, "body[1]: exceeds")
}

func TestAnswersAreJudged(t *testing.T) {
	t.Parallel()
	multica := trigger.BotAnswer{Accepted: `answer.status in ["accepted", "duplicate"]`, RunID: `answer.run_id`}
	for name, c := range map[string]struct {
		rule     trigger.BotAnswer
		status   int
		body     string
		accepted bool
		run      trigger.Launched
		unclear  bool
	}{
		"accepted":        {multica, 200, `{"status":"accepted","run_id":"r1"}`, true, trigger.Launched{RunID: "r1"}, false},
		"skipped":         {multica, 200, `{"status":"skipped","reason":"offline"}`, false, trigger.Launched{}, false},
		"a page":          {multica, 200, "<html>Log in", false, trigger.Launched{}, true},
		"another answer":  {multica, 200, `{"ok":true}`, false, trigger.Launched{}, true},
		"no answer":       {multica, 204, "", false, trigger.Launched{}, true},
		"a status":        {trigger.BotAnswer{Accepted: "status == 201"}, 202, "", false, trigger.Launched{}, false},
		"a text":          {trigger.BotAnswer{Accepted: `answer == "ok"`}, 200, "ok\n", true, trigger.Launched{}, false},
		"not true, false": {trigger.BotAnswer{Accepted: "answer.ok"}, 200, `{"ok":"yes"}`, false, trigger.Launched{}, true},
		"only the run":    {trigger.BotAnswer{RunID: "answer.agent.id", RunURL: `"https://x/" + answer.agent.id`}, 201, `{"agent":{"id":"a1"}}`, true, trigger.Launched{RunID: "a1", URL: "https://x/a1"}, false},
		"a number":        {trigger.BotAnswer{RunID: "answer.id"}, 201, `{"id":12345678901}`, true, trigger.Launched{RunID: "12345678901"}, false},
		"no run":          {trigger.BotAnswer{RunID: "answer.id", RunURL: "answer.url"}, 201, `{"url":null}`, true, trigger.Launched{}, false},
	} {
		require.Empty(t, match.BotFaults(&trigger.Bot{BotSpec: trigger.BotSpec{Answer: c.rule}}), name)
		judge, err := match.StoredBot(&trigger.BotSpec{Answer: c.rule}).Judge()
		require.NoError(t, err, name)
		accepted, run, err := judge(c.status, []byte(c.body))
		require.Equal(t, c.unclear, err != nil, name)
		require.Equal(t, c.accepted, accepted, name)
		require.Equal(t, c.run, run, name)
	}
	judge, err := match.StoredBot(&trigger.BotSpec{}).Judge()
	require.NoError(t, err)
	require.Nil(t, judge)
	for field, rule := range map[string]trigger.BotAnswer{
		"answer.accepted": {Accepted: `"yes"`}, "answer.run_id": {RunID: "answer."}, "answer.run_url": {RunURL: "status"},
	} {
		found := match.BotFaults(&trigger.Bot{BotSpec: trigger.BotSpec{Answer: rule}})
		require.Len(t, found, 1)
		require.Equal(t, field, found[0].Field)
	}
	found := match.BotFaults(&trigger.Bot{BotSpec: trigger.BotSpec{Answer: trigger.BotAnswer{Accepted: "card.title == answer.title"}}})
	require.Contains(t, found[0].Want, "undeclared reference to 'card'")
}
