package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const offeredAction = `{"name":"create-card","title":" Create  a card","url":"https://app.example/create","for_members":true,"inputs":[
	{"name":"title"},{"name":"board","type":"board","optional":true},{"name":"column","type":"column"},
	{"name":"owner","type":"person","optional":true},{"name":"label","type":"label","optional":true}]}`

func TestAnOfferedActionTakesOnlyItsInputs(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.tokenAs(t, TokenParams{Name: "app", Role: trigger.RoleEditor, TenantID: "acme"})
	customer := b.tokenAs(t, TokenParams{Name: "ada", Role: trigger.RoleMember, TenantID: "acme"})
	const acme = "/v1/tenants/acme"
	declare := func(board string) {
		require.Equal(t, http.StatusOK, b.post(t, editor, acme+"/board-changes", board).Status)
	}
	declare(`{"board":"b1","version":1,"title":"Website","columns":[{"id":"c1","name":"To do"}]}`)
	const support = `{"board":"b2","version":1,"title":"Support","columns":[{"id":"c2","name":"Inbox"}],
		"people":[{"id":"u1","name":"Mona"},{"id":"u2","name":"Bo"},{"id":"u3","name":"Bo"}],"labels":[{"id":"l1","name":"Bug"}]}`
	declare(support)
	body[Bot](t, b.post(t, editor, acme+"/bots", offeredAction), http.StatusCreated)
	seen := body[Bot](t, b.get(t, customer, acme+"/bots/create-card"), http.StatusOK)
	assert.Equal(t, "Create a card", seen.Title)
	assert.Len(t, seen.Inputs, 5)
	assert.Empty(t, seen.URL)

	rule := func(name, args string) string {
		return `{"name":"` + name + `","on":{"board":"b1","to":"c1"},"bot":"create-card","args":{` + args + `}}`
	}
	for args, field := range map[string]string{
		`"column":"c1"`: "args.title",
		`"title":"T","column":"c1","admin":"yes"`:             "args.admin",
		`"title":"T","column":"c2"`:                           "args.column",
		`"title":"T","column":"${card.title}"`:                "args.column",
		`"title":"T","column":"c1","board":"none"`:            "args.board",
		`"title":"T","column":"c2","board":"b2","owner":"Bo"`: "args.owner",
		`"title":"T","column":"c2","board":"b2","label":"x"`:  "args.label",
	} {
		got := b.post(t, customer, acme+"/subscriptions", rule("wrong", args))
		assert.Equal(t, http.StatusUnprocessableEntity, got.Status, args)
		assert.Contains(t, got.Body, field, args)
	}
	named := rule("mine", `"title":"${card.title}","board":"support","column":"Inbox","owner":"mona","label":"Bug"`)
	saved := body[Subscription](t, b.post(t, customer, acme+"/subscriptions", named), http.StatusCreated)
	assert.Equal(t, map[string]string{"title": "${card.title}", "board": "b2", "column": "c2", "owner": "u1", "label": "l1"}, saved.Args)
	body[Subscription](t, b.post(t, editor, acme+"/subscriptions", rule("free", `"column":"${card.column}","extra":"1"`)), http.StatusCreated)

	marks := func(name string) []string {
		return body[Subscription](t, b.get(t, editor, acme+"/subscriptions/"+name), http.StatusOK).Dangling
	}
	assert.Empty(t, marks("mine"))
	declare(strings.NewReplacer(`"version":1`, `"version":2`, `"u1"`, `"u9"`, "Bug", "Defect").Replace(support))
	assert.Equal(t, []string{"args.owner"}, marks("mine"))
	changed := strings.Replace(offeredAction, `{"name":"title"}`, `{"name":"subject"}`, 1)
	require.Equal(t, http.StatusOK, b.Send(t, editor, http.MethodPut, acme+"/bots/create-card", "*", changed).Status)
	assert.Equal(t, []string{"args.title", "args.subject", "args.owner"}, marks("mine"))
	assert.Empty(t, marks("free"))
}

func TestInvalidInputsAreRejected(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.tokenAs(t, TokenParams{Name: "app", Role: trigger.RoleEditor, TenantID: "acme"})
	for inputs, field := range map[string]string{
		`{"name":"a b"}`:                                          "inputs[0].name",
		`{"name":"a"},{"name":"a"}`:                               "inputs[1].name",
		`{"name":"a","type":"date"}`:                              "inputs[0].type",
		`{"name":"a","type":"board"},{"name":"b","type":"board"}`: "inputs[1].type",
	} {
		got := b.post(t, editor, "/v1/tenants/acme/bots", `{"name":"x","url":"https://app.example","inputs":[`+inputs+`]}`)
		assert.Equal(t, http.StatusUnprocessableEntity, got.Status, inputs)
		assert.Contains(t, got.Body, field, inputs)
	}
}
