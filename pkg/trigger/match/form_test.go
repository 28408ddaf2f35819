package match_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const formType = "application/x-www-form-urlencoded"

func botSending(t *testing.T, contentType, body string) *trigger.BotSpec {
	t.Helper()
	return &trigger.BotSpec{Body: templateOf(t, body), Headers: map[string]string{"content-TYPE": contentType}}
}

func TestAMappingIsEncodedAsAForm(t *testing.T) {
	t.Parallel()
	const title = "C++ & \"Q&A\": 100% <b> é;ref=x\\\n"
	l := launchOf(title, "")
	l.Event.Data = []byte(`{"ids": [9007199254740993, "b"], "job": {"a":1}, "gone": null}`)
	for _, contentType := range []string{formType, "Application/X-WWW-Form-Urlencoded ; Charset=UTF-8", formType + ";charset", formType + "; a=1; a=2"} {
		spec := botSending(t, contentType, `{"title": "${card.title}", "vars[A&B]": "x", "n": 12345678901234567890, "on": true, "empty": null,
			"to": ["a", 2, "${card.title}"], "labels": "${json(card.labels)}", "nobody": "${json(card.assignees)}", "issue": "${json(card.external.number)}",
			"ids": "${json(event.data.ids)}", "job": "${json(event.data.job)}", "gone": "${json(event.data.gone)}"}`)
		require.Empty(t, match.BotFaults(&trigger.Bot{BotSpec: *spec}))
		text, err := match.StoredBot(spec).Body(l)
		require.NoError(t, err)
		form, err := url.ParseQuery(text)
		require.NoError(t, err, text)
		require.Equal(t, url.Values{
			"title": {title}, "vars[A&B]": {"x"}, "n": {"12345678901234567890"}, "on": {"true"}, "empty": {""},
			"to": {"a", "2", title}, "labels": {"bug"}, "issue": {"12"},
			"ids": {"9007199254740993", "b"}, "job": {`{"a":1}`}, "gone": {""},
		}, form, contentType)
	}
}

func TestWhatAFormCannotHoldIsRejected(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ contentType, body, field, want string }{
		{formType, `{"a": {"b": 1}}`, "body.a", "a form can't hold"},
		{formType, `{"a": [1, [2]]}`, "body.a[1]", "a form can't hold"},
		{formType, `{"a": [{"b": 1}]}`, "body.a[0]", "a form can't hold"},
		{formType, `{"a": ["${json(card.labels)}"]}`, "body.a[0]", "a form can't hold"},
		{formType, `["a"]`, "body", "must be a string, or a mapping"},
		{formType, `{}`, "body", "must be a string, or a mapping"},
		{"Multipart/Form-Data; boundary=x", `{"a": 1}`, "body", "can't be encoded as multipart/form-data"},
	} {
		spec := botSending(t, c.contentType, c.body)
		found := match.BotFaults(&trigger.Bot{BotSpec: *spec})
		require.Len(t, found, 1, c.body)
		require.Equal(t, c.field, found[0].Field)
		require.Contains(t, found[0].Want, c.want)
		_, err := match.StoredBot(spec).Body(launchOf("", ""))
		require.ErrorContains(t, err, c.want, "a stored bot doesn't send JSON as a form either")
	}
}

func TestFormLimits(t *testing.T) {
	t.Parallel()
	l := launchOf("", strings.Repeat("é", tracker.BodyMaxBytes/2))
	_, err := match.StoredBot(botSending(t, formType, `{"a": "${card.body}"}`)).Body(l)
	require.NoError(t, err, "the longest text of a card fits")
	_, err = match.StoredBot(botSending(t, formType, `{"a": "${card.body}", "b": "${card.body}"}`)).Body(l)
	require.ErrorContains(t, err, "body: exceeds")
	_, err = match.StoredBot(botSending(t, formType, `{"a": "${json(card.assignees)}"}`)).Body(l)
	require.ErrorContains(t, err, "body: the form has no fields")
}
