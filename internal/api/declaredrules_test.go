package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// ruleScene is the tenant app, whose only board is the declared board web.
type ruleScene struct {
	*bundle
	t              *testing.T
	editor, member string
	web            tracker.BoardChange
}

func newRuleScene(t *testing.T) *ruleScene {
	t.Helper()
	s := &ruleScene{bundle: setup(t), t: t}
	require.NoError(t, s.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: "app", Name: "app", Revision: 1}))
	s.editor = s.role(t, trigger.RoleEditor, "app", "ed")
	s.member = s.role(t, trigger.RoleMember, "app", "sam")
	s.web = tracker.BoardChange{
		Board:   "web",
		Columns: []tracker.Column{{ID: "c1", Name: "To do"}, {ID: "c2", Name: "In review"}, {ID: "c3", Name: "Done", Terminal: true}},
		People:  []tracker.BoardPerson{{ID: "u1", Name: "Mona Lisa"}, {ID: "u2", Name: "Kim"}, {ID: "u3", Name: "Kim"}, {ID: "bo@example.com", Name: "Bo"}},
		Labels:  []tracker.BoardLabel{{ID: "l1", Name: "Bug"}, {ID: "l2", Name: "Urgent"}, {ID: "l3", Name: "l1"}},
	}
	s.declare(&s.web)
	return s
}

// declare sends the next version of a board.
func (s *ruleScene) declare(change *tracker.BoardChange) {
	s.t.Helper()
	change.Version++
	_, err := engine.ApplyBoardChange(s.t.Context(), s.Mem, s.engine.Board, "app", *change)
	require.NoError(s.t, err)
}

func (s *ruleScene) retire(board string) {
	s.t.Helper()
	s.declare(&tracker.BoardChange{Board: board, Version: 1000, Delete: true})
}

// as sends a request such as "GET bots".
func (s *ruleScene) as(token, request, body string) answer {
	s.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	match := ""
	if method == http.MethodPut {
		match = "*"
	}
	return s.send(s.t, token, method, "/v1/tenants/app/"+path, match, body)
}

func succeeded[T any](t *testing.T, got answer) (out T) {
	t.Helper()
	require.Less(t, got.Status, 300, got.Body)
	require.NoError(t, json.Unmarshal([]byte(got.Body), &out))
	return out
}

func (s *ruleScene) save(token, body string) Subscription {
	s.t.Helper()
	return succeeded[Subscription](s.t, s.as(token, "POST subscriptions", body))
}

func (s *ruleScene) trigger(token, name string) Subscription {
	s.t.Helper()
	return succeeded[Subscription](s.t, s.as(token, "GET subscriptions/"+name, ""))
}

// rejected returns the messages of an editor's invalid request, by field.
func (s *ruleScene) rejected(request, body string) map[string]string {
	s.t.Helper()
	got := s.as(s.editor, request, body)
	require.Equal(s.t, http.StatusUnprocessableEntity, got.Status, got.Body)
	messages := make(map[string]string)
	for _, e := range got.problem(s.t).Errors {
		messages[strings.TrimPrefix(e.Field, "body.")] = e.Message
	}
	return messages
}

func fileBody(file string) string {
	text, _ := json.Marshal(file)
	return `{"file":` + string(text) + `}`
}

// apply returns the changes of a file, by name.
func (s *ruleScene) apply(file string) map[string]apply.Change {
	s.t.Helper()
	changes := make(map[string]apply.Change)
	for _, c := range succeeded[apply.Result](s.t, s.as(s.editor, "POST apply", fileBody(file))).Changes {
		changes[c.Name] = c
	}
	return changes
}

func TestSavingStoresTheIDsOfPeopleAndLabels(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.apply("bots: [{name: echo, kind: echo}]")
	saved := s.save(s.editor, `{"name":"all","bot":"echo","consume":["bug"],
		"on":{"board":"web","kinds":["card.labeled"],"actors":["Mona Lisa","application","bot:echo","token:ci"]},
		"if":{"labels_all":["Bug"],"labels_none":["URGENT"],"assignees":["U2","Bo"]},
		"then":{"started":{"add_labels":["l1"],"remove_labels":["Urgent"],"assign":["@mona lisa","${actor.id}"],"unassign":["Bo"]}}}`)
	require.Equal(t, []string{"u1", "application", "bot:echo", "token:ci"}, saved.On.Actors)
	require.Equal(t, trigger.Conditions{LabelsAll: []string{"l1"}, LabelsNone: []string{"l2"}, Assignees: []string{"u2", "bo@example.com"}}, saved.If)
	require.Equal(t, []string{"l1"}, saved.Consume)
	require.Equal(t, &trigger.CardAction{
		AddLabels: []string{"l1"}, RemoveLabels: []string{"l2"}, Assign: []string{"u1", "${actor.id}"}, Unassign: []string{"bo@example.com"},
	}, saved.Then.Started, "an id wins over another label's name")
	require.Empty(t, saved.Dangling)
	require.NotContains(t, fmt.Sprint(saved.Warnings), "login")

	const wrong = `{"name":"wrong","on":{"board":"web","to":"c2"},"do":{"assign":["Mnoa","kim"],"add_labels":["urgnet"]}}`
	for _, request := range []string{"POST subscriptions", "POST subscriptions/dry-run"} {
		messages := s.rejected(request, wrong)
		require.Contains(t, messages["do.assign[0]"], `"Mnoa" is not a person on this board. The nearest names are "Mona Lisa", `)
		require.Equal(t, `more than one person is called "kim": use one of the ids u2, u3`, messages["do.assign[1]"])
		require.Contains(t, messages["do.add_labels[0]"], `The nearest names are "Urgent", `)
	}

	s.web.People = nil
	s.declare(&s.web)
	saved = s.save(s.member, `{"name":"free","on":{"board":"web","to":"c2"},"do":{"assign":["Anybody"],"add_labels":["Bug"]}}`)
	require.Equal(t, &trigger.CardAction{Assign: []string{"Anybody"}, AddLabels: []string{"l1"}}, saved.Do)
}

func TestATriggerWithoutABoardUsesTheNamesOfAnyBoard(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.declare(&tracker.BoardChange{Board: "ops", People: s.web.People, Labels: []tracker.BoardLabel{{ID: "l8", Name: "Outage"}, {ID: "l9", Name: "Bug"}}})
	adds := func(name, label string) string {
		return fmt.Sprintf(`{"name":%q,"on":{"kinds":["card.created"]},"do":{"add_labels":[%q]}}`, name, label)
	}
	require.Equal(t, []string{"l8"}, s.save(s.editor, adds("a", "Outage")).Do.AddLabels)
	require.Equal(t, []string{"l2"}, s.save(s.editor, adds("b", "Urgent")).Do.AddLabels)
	require.Contains(t, s.rejected("POST subscriptions", adds("c", "Bug"))["do.add_labels[0]"], "choose a board, or use one of the ids l9, l1")
	require.Contains(t, s.rejected("POST subscriptions", adds("c", "later"))["do.add_labels[0]"], "is not a label on any board")

	s.retire("ops")
	require.Equal(t, []string{"do.add_labels[0]"}, s.trigger(s.editor, "a").Dangling)

	s.apply("boards: [{name: plain, columns: [{id: todo}]}]")
	saved := s.save(s.editor, adds("c", "later"))
	require.Empty(t, saved.Dangling)
	require.Contains(t, fmt.Sprint(saved.Warnings), "only applies on boards without such a list")

	s.web.Labels = append(s.web.Labels, tracker.BoardLabel{ID: "l4", Name: "Later"})
	s.declare(&s.web)
	saved = succeeded[Subscription](t, s.as(s.editor, "PUT subscriptions/c", adds("c", "later")))
	require.Equal(t, []string{"later"}, saved.Do.AddLabels, "it keeps working on the other board")
}

func TestLiteralsThatAreNoIDsGetAWarning(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	saved := s.save(s.editor, `{"name":"a","on":{"board":"web","kinds":["card.labeled"]},"do":{"comment":"Hello"},
		"when":"'Bug' in event.added && 'l2' in card.labels && 'nobody' in card.assignees && actor.id != 'application'"}`)
	require.Len(t, saved.Warnings, 2)
	require.Equal(t, `when: "Bug" is the name of a label, but an expression compares ids: write "l1"`, saved.Warnings[0].String())
	require.Equal(t, `when: "nobody" is not the id of a person that the application has declared`, saved.Warnings[1].String())
}

// unreadableLists is a store whose people and labels can't be read.
type unreadableLists struct{ *servertest.Store }

func (s unreadableLists) BoardLists() trigger.Table[trigger.BoardList] {
	return unreadableTable{s.Store.BoardLists()}
}

type unreadableTable struct {
	trigger.Table[trigger.BoardList]
}

func (unreadableTable) Get(context.Context, string, string) (*trigger.BoardList, error) {
	return nil, servertest.ErrFault
}

func TestAnUnreadableListSavesNoName(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.web.People = []tracker.BoardPerson{{ID: "in-no-cache", Name: "Ada"}}
	s.declare(&s.web)
	s.api.Store = unreadableLists{s.Store}
	const spec = `{"name":"a","on":{"board":"web","to":"c2"},"do":{"assign":["Ada"]}}`
	for request, body := range map[string]string{"POST subscriptions": spec, "POST subscriptions/dry-run": spec, "POST apply": fileBody("subscriptions: [" + spec + "]")} {
		require.Equal(t, http.StatusServiceUnavailable, s.as(s.editor, request, body).Status, request)
	}
}

func TestRemovalsMarkATriggerForItsOwner(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	const spec = `{"name":"m-review","on":{"board":"web","to":"c2"},"if":{"labels_all":["l2"]},"do":{"assign":["u2","u1"]}}`
	s.save(s.member, spec)
	s.web.Columns[1] = tracker.Column{ID: "c9", Name: "C2"}
	s.web.People = s.web.People[1:]
	s.web.Labels = s.web.Labels[:1]
	s.declare(&s.web)

	marks := []string{"on.to", "if.labels_all[0]", "do.assign[1]"}
	require.Equal(t, marks, s.trigger(s.member, "m-review").Dangling)
	require.Equal(t, marks, succeeded[Page[Subscription]](t, s.as(s.member, "GET subscriptions", "")).Items[0].Dangling)
	var causes []string
	for _, trouble := range succeeded[ops.HealthReport](t, s.as(s.editor, "GET status", "")).Troubles {
		if trouble.Kind == ops.TroubleReference {
			causes = append(causes, trouble.Cause)
		}
	}
	require.ElementsMatch(t, marks, causes)
	require.Contains(t, s.rejected("PUT subscriptions/m-review", spec)["on.to"], `the application has deleted the column "In review"`)

	s.retire("web")
	require.Equal(t, []string{"on.board"}, s.trigger(s.member, "m-review").Dangling)
	require.Equal(t, map[string]string{"on.board": "was deleted by the application: choose another board"}, s.rejected("PUT subscriptions/m-review", spec))
}

const reviewFile = `subscriptions:
  - name: review
    on: {board: web, to: In review}
    if: {labels_any: [], labels_none: [Urgent]}
    do: {assign: [Mona Lisa], add_labels: [Bug]}
`

func TestAnUnchangedTriggerNeverBlocksItsFile(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.apply(reviewFile)
	stored := s.trigger(s.editor, "review")
	unchanged := func(why string, warnings int) {
		t.Helper()
		change := s.apply(reviewFile)["review"]
		require.Equal(t, apply.Unchanged, change.Action, why)
		require.Len(t, change.Warnings, warnings, why)
		now := s.trigger(s.editor, "review")
		require.Equal(t, stored.SubscriptionSpec, now.SubscriptionSpec, why)
		require.Equal(t, stored.Revision, now.Revision, why)
	}

	s.web.Columns[1].Name = "QA"
	s.web.People[0].Name = "Mona"
	s.web.People[1].Name = "Mona Lisa"
	s.declare(&s.web)
	unchanged("names have changed", 0)

	s.web.Columns = s.web.Columns[:1]
	s.web.People = s.web.People[1:]
	s.declare(&s.web)
	unchanged("a column and a person are gone", 2)
	messages := s.rejected("POST apply", fileBody(strings.Replace(reviewFile, "[Bug]", "[Urgent]", 1)))
	require.Contains(t, messages, "subscriptions[0].on.to", "an edit is checked")

	s.retire("web")
	unchanged("the board is gone", 1)
	s.apply(reviewFile + "    disabled: true\n")
	require.True(t, s.trigger(s.editor, "review").Disabled)
}

func TestAFileRecordsItsNamesForAnUnchangedTrigger(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.save(s.editor, `{"name":"review","on":{"board":"web","to":"c2"},"if":{"labels_none":["l2"]},"do":{"assign":["u1"],"add_labels":["l1"]}}`)
	s.apply(strings.Replace(reviewFile, "Mona Lisa", "u1", 1))
	require.Equal(t, apply.Unchanged, s.apply(reviewFile)["review"].Action)
	s.web.People[0].Name = "Mona"
	s.declare(&s.web)
	require.Equal(t, apply.Unchanged, s.apply(reviewFile)["review"].Action)

	s.web.People[0].Name = "Mona Lisa"
	s.declare(&s.web)
	succeeded[Subscription](t, s.as(s.editor, "PUT subscriptions/review", `{"name":"review","on":{"board":"web","to":"c3"},"do":{"assign":["u2"]}}`))
	require.Equal(t, apply.Updated, s.apply(reviewFile)["review"].Action, "the file still reverts other edits")
	require.Equal(t, []string{"u1"}, s.trigger(s.editor, "review").Do.Assign)
}

func TestAFileSurvivesTheTakeoverOfItsBoard(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	const file = `boards:
  - {name: old, columns: [{id: c1, name: To do}, {id: c2, name: In review}]}
  - {name: source, columns: [{id: todo}]}
subscriptions:
  - {name: review, on: {board: old, to: In review}, do: {assign: [mona], add_labels: [Bug]}}
  - {name: weekly, on: {schedule: 0 9 * * 1}, do: {create: {board: old, title: Report}}}
projections:
  - {name: mirror, from: source, to: old, columns: {todo: c2}}
`
	s.apply(file)
	s.declare(&tracker.BoardChange{Board: "old", Columns: s.web.Columns[:1], People: s.web.People, Labels: s.web.Labels})
	for range 2 {
		changes := s.apply(file)
		for _, name := range []string{"old", "review", "weekly", "mirror"} {
			require.NotEmpty(t, changes[name].Warnings, name)
		}
	}
	review := s.trigger(s.editor, "review")
	require.Equal(t, []string{"l1"}, review.Do.AddLabels)
	require.Equal(t, []string{"on.to", "do.assign[0]"}, review.Dangling)
	require.Equal(t, []string{"do.create.board"}, s.trigger(s.editor, "weekly").Dangling)
	require.Len(t, succeeded[Board](t, s.as(s.editor, "GET boards/old", "")).Columns, 1)
	require.Empty(t, s.apply("boards: [{name: old, columns: [{id: c1, name: To do}]}]")["old"].Warnings)
}

func TestAMembersTriggerNeverBlocksAFile(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.apply("boards: [{name: plain, columns: [{id: todo}, {id: qa}]}]")
	const spec = `{"name":"m-qa","on":{"board":"plain","to":"qa"},"do":{"comment":"Hello"}}`
	s.save(s.member, spec)
	const file = "boards: [{name: plain, columns: [{id: todo}]}]\n"
	require.Equal(t, apply.Updated, s.apply(file)["plain"].Action)
	require.Equal(t, apply.Unchanged, s.apply(file + "subscriptions: [" + spec + "]")["m-qa"].Action, "as in an export")
	marked := s.trigger(s.member, "m-qa")
	require.Equal(t, []string{"on.to"}, marked.Dangling)
	require.True(t, marked.ByMember)
}

func TestOnlyTheApplicationChangesADeclaredBoard(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.apply("boards: [{name: plain, columns: [{id: todo}]}]")
	for _, name := range []string{practiceBoard, "example", "gone"} {
		s.declare(&tracker.BoardChange{Board: name})
	}
	s.retire("gone")
	for request, body := range map[string]string{
		"PUT boards/web": `{"name":"web","columns":[{"id":"c1"}]}`, "DELETE boards/web": "", "DELETE boards/gone": "",
		"POST boards": `{"name":"gone","columns":[{"id":"c1"}]}`, "POST practice": "",
	} {
		got := s.as(s.editor, request, body)
		require.Equal(t, http.StatusConflict, got.Status, "%s: %s", request, got.Body)
		require.Contains(t, got.Body, "application", request)
	}
	require.Equal(t, http.StatusConflict, s.as(s.editor, "POST example", "").Status)

	require.Contains(t, s.rejected("POST cards", `{"board":"web","column":"c1","title":"No key"}`)["board"], "card change")
	require.Contains(t, s.rejected("POST hooks", `{"name":"h","provider":"github","board":"web","columns":{"open":"c1","closed":"c3"}}`)["board"], "application")
	require.Contains(t, s.rejected("POST projections", `{"name":"p","from":"plain","to":"web","columns":{"todo":"c1"}}`)["to"], "application")
	for _, spec := range []string{`"on":{"board":"web","to":"c2"},"do":{"create":{"title":"T"}}`, `"on":{"schedule":"0 9 * * 1"},"do":{"create":{"board":"web","title":"T"}}`} {
		require.Contains(t, s.rejected("POST subscriptions", `{"name":"a",`+spec+`}`)["do.create.board"], "a bot with for_members")
	}
	_, err := s.api.boardWith(t.Context(), "app", practiceBoard, nil)
	require.Error(t, err, "connecting would use the first of no columns")

	s.save(s.editor, `{"name":"a","on":{"board":"practice","kinds":["card.created"]},"wait_for_blockers":true,"do":{"comment":"Hello"}}`)
	exported := succeeded[apply.Exported](t, s.as(s.editor, "GET export", ""))
	require.Contains(t, exported.File, "name: plain")
	require.NotContains(t, exported.File, "name: web")
	require.Equal(t, apply.Unchanged, s.apply(exported.File)["a"].Action)
}

func TestACardInARetiredColumnIsNotStranded(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	require.Less(t, s.as(s.editor, "POST card-changes", `{"key":"k","version":1,"create":{"board":"web","column":"c2","title":"T"}}`).Status, 300)
	s.web.Columns = nil
	s.declare(&s.web)
	listed := succeeded[Page[ListedCard]](t, s.as(s.editor, "GET cards", "")).Items[0]
	require.False(t, listed.ColumnGone)
	require.False(t, succeeded[CardDetail](t, s.as(s.editor, "GET cards/"+listed.ID, "")).ColumnGone)
}

func TestCreateGetsAWarningIfAFeedServesTheBoard(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	s.apply("boards: [{name: keyed, columns: [{id: todo}]}, {name: local, columns: [{id: todo}]}, {name: empty, columns: [{id: todo}]}]")
	require.Less(t, s.as(s.editor, "POST card-changes", `{"key":"k","version":1,"create":{"board":"keyed","column":"todo","title":"T"}}`).Status, 300)
	succeeded[Card](t, s.as(s.editor, "POST cards", `{"board":"local","column":"todo","title":"T"}`))
	for _, board := range []string{"keyed", "local", "empty"} {
		saved := s.save(s.member, fmt.Sprintf(`{"name":%[1]q,"on":{"schedule":"0 9 * * 1"},"do":{"create":{"board":%[1]q,"title":"T"}}}`, board))
		require.Empty(t, saved.Warnings, "there is no feed")
	}
	require.Less(t, s.as(s.editor, "POST bots", `{"name":"app","url":"http://127.0.0.1:1/feed","replay":"safe"}`).Status, 300)
	s.save(s.editor, `{"name":"feed","feed":true,"bot":"app"}`)
	for _, board := range []string{"keyed", "empty"} {
		require.Contains(t, fmt.Sprint(s.trigger(s.member, board).Warnings), "do.create: the new card never reaches the application", board)
	}
	require.Empty(t, s.trigger(s.member, "local").Warnings)
}

func TestDeclaredBoardsHaveTheirOwnRoom(t *testing.T) {
	t.Parallel()
	s := newRuleScene(t)
	columns := make([]tracker.Column, 40) // all boards together exceed the limit on specs
	for i := range columns {
		columns[i] = tracker.Column{ID: fmt.Sprint("c", i), Name: strings.Repeat("n", 60)}
	}
	for i := range tracker.DeclaredBoardsMax - 1 {
		s.declare(&tracker.BoardChange{Board: fmt.Sprintf("b%03d", i), Columns: columns})
	}
	const retired = 150
	for i := range retired {
		s.retire(fmt.Sprintf("b%03d", 10+i))
	}
	succeeded[Board](t, s.as(s.editor, "POST boards", `{"name":"plain","columns":[{"id":"todo"}]}`))
	succeeded[Board](t, s.as(s.editor, "PUT boards/plain", `{"name":"plain","columns":[{"id":"todo"},{"id":"done"}]}`))
	require.Equal(t, apply.Created, s.apply("boards: [{name: filed, columns: [{id: todo}]}]")["filed"].Action)

	var reads atomic.Int32
	s.Store.On("BoardList", func(context.Context) error { reads.Add(1); return nil })
	names := make(map[string]bool)
	for after := ""; ; {
		page := succeeded[Page[Board]](t, s.as(s.editor, "GET boards?limit=100"+after, ""))
		for _, board := range page.Items {
			require.False(t, board.Retired)
			names[board.Name] = true
		}
		if page.Next == "" {
			break
		}
		require.Len(t, page.Items, 100)
		after = "&after=" + page.Next
	}
	require.Len(t, names, tracker.DeclaredBoardsMax-retired+2)
	require.Zero(t, reads.Load(), "a page reads no other boards")
	s.save(s.member, `{"name":"a","on":{"kinds":["card.created"]},"do":{"add_labels":["Bug"]}}`)
	require.EqualValues(t, 1, reads.Load())
}
