package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	chat "github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hexed replaces each word such as $mona by an ObjectId of its own.
func hexed(text string) string {
	return regexp.MustCompile(`\$[a-z0-9]+`).ReplaceAllStringFunc(text, func(word string) string { return fmt.Sprintf("65f1%020x", word[1:]) })
}

// hostileName tries to be markup, a mention, a terminal escape and an override of the text's direction.
const hostileName = "<b>Eve</b> <!channel> \x1b[2J\u202eשלום"

// hexSite is a running tenant in which each board, column, label, person and card has an ObjectId. It needs virtual time.
type hexSite struct {
	*site
	t              *testing.T
	editor, member string
	website        tracker.BoardChange
	versions       map[string]int

	mu       sync.Mutex
	launches []trigger.LaunchRequest
}

func newHexSite(t *testing.T) *hexSite {
	t.Helper()
	s := &hexSite{site: setupVirtual(t), t: t, versions: make(map[string]int)}
	s.Launch = func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.launches = append(s.launches, r)
		if tracker.NameOf(r.BotID) == "m-broken" {
			return trigger.Launched{}, &trigger.LaunchError{Message: "not found", Status: http.StatusNotFound, Permanent: true, Definite: true}
		}
		if tracker.NameOf(r.BotID) == "m-unclear" {
			return trigger.Launched{}, &trigger.LaunchError{Message: "customer.example returned 500", Status: http.StatusInternalServerError}
		}
		if tracker.NameOf(r.BotID) == "m-down" {
			return trigger.Launched{}, &trigger.LaunchError{Message: "connection refused", Definite: true}
		}
		return trigger.Launched{}, nil
	}
	go func() {
		for {
			select {
			case <-s.Settled:
			case <-t.Context().Done():
				return
			}
		}
	}()
	require.NoError(t, s.Mem.Boards().Delete(t.Context(), "acme", "issues", 1))
	require.NoError(t, s.Mem.Hooks().Delete(t.Context(), "acme", servertest.HookID, 1))
	s.run(t)
	s.editor = s.token(t, trigger.RoleEditor)
	var err error
	_, s.member, err = api.TokenCreate(t.Context(), s.Mem, api.TokenParams{Name: hexed("$mona"), Role: trigger.RoleMember, TenantID: "acme"})
	require.NoError(t, err)
	s.website = tracker.BoardChange{
		Board: hexed("$site"), Title: "Website", CardURL: "https://app.example/cards/${card.key}",
		Columns: []tracker.Column{{ID: hexed("$todo"), Name: "To do"}, {ID: hexed("$ice"), Name: "Icebox"}, {ID: hexed("$done"), Name: "Done", Terminal: true}},
		People:  []tracker.BoardPerson{{ID: hexed("$mona"), Name: "Mona Lisa"}, {ID: hexed("$eve"), Name: hostileName}, {ID: hexed("$left"), Name: "Lee"}},
		Labels:  []tracker.BoardLabel{{ID: hexed("$bug"), Name: "Bug"}, {ID: hexed("$evil"), Name: hostileName}, {ID: hexed("$old"), Name: "Old"}},
	}
	s.declare()
	s.post(s.editor, "/board-changes", `{"board":"$other","version":1,"title":"Support","card_url":"https://app.example/cards/${card.key}","columns":[{"id":"$inbox","name":"Inbox"}],"labels":[{"id":"$faq","name":"FAQ"}]}`)
	s.post(s.editor, "/bots", `{"name":"app","url":"https://app.example/feed"}`)
	s.post(s.member, "/bots", `{"name":"chat","kind":"slack","url":"https://slack.example/hook"}`)
	return s
}

func (s *hexSite) post(token, path, body string) {
	s.t.Helper()
	s.do(s.t, token, http.MethodPost, hexed(path), hexed(body), nil)
	s.settle()
}

// settle lets the engine do all that is due.
func (*hexSite) settle() {
	time.Sleep(3 * time.Second)
	synctest.Wait()
}

// declare sends the next version of website.
func (s *hexSite) declare() {
	s.t.Helper()
	s.website.Version++
	text, err := json.Marshal(s.website)
	require.NoError(s.t, err)
	s.post(s.editor, "/board-changes", string(text))
}

// change sends Mona's next change of a card.
func (s *hexSite) change(key, fields string) {
	s.t.Helper()
	s.versions[key]++
	s.post(s.editor, "/card-changes", fmt.Sprintf(`{"key":%q,"version":%d,"actor":"$mona",%s}`, key, s.versions[key], fields))
}

// take returns the bodies that a bot has got since the last call.
func (s *hexSite) take(bot string) (bodies []trigger.LaunchBody) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.launches = slices.DeleteFunc(s.launches, func(r trigger.LaunchRequest) bool {
		if tracker.NameOf(r.BotID) != bot {
			return false
		}
		var body trigger.LaunchBody
		require.NoError(s.t, json.Unmarshal([]byte(r.Body), &body))
		bodies = append(bodies, body)
		return true
	})
	return bodies
}

// slack returns the messages since the last call.
func (s *hexSite) slack() (texts []string) {
	for _, body := range s.take("chat") {
		texts = append(texts, chat.Slack(&body))
	}
	return texts
}

func TestSlackUsesDeclaredNames(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"all","on":{"kinds":["card.created","card.moved","card.labeled","card.unlabeled","card.assigned"]},"bot":"chat"}`)
		s.post(s.member, "/subscriptions", `{"name":"weekly","on":{"schedule":"0 9 1 6 *","board":"$site"},"digest":true,"bot":"chat"}`)
		const eve = "&lt;b&gt;Eve&lt;/b&gt; &lt;!channel&gt; [2Jשלום"
		for _, c := range []struct{ key, change, want string }{
			{"$one", `"create":{"board":"$site","column":"$todo","title":"Door","display_name":"NW-1"}`, "|NW-1 Door> was created in To do (Mona Lisa)"},
			{"$two", `"create":{"board":"$site","column":"$todo","title":"Roof"}`, "|Roof> was created in To do (Mona Lisa)"},
			{"$one", `"add_labels":["$bug","$evil","$never"]`, "|NW-1 Door> got the label Bug, " + eve + ", a deleted label (Mona Lisa)"},
			{"$one", `"remove_labels":["$never"]`, "|NW-1 Door> lost a deleted label (Mona Lisa)"},
			{"$one", `"assign":["$eve","$guest"]`, "|NW-1 Door> was assigned to " + eve + ", an unknown person (Mona Lisa)"},
			{"$one", `"move":"$unknown"`, "|NW-1 Door> moved from To do to a deleted column (Mona Lisa)"},
			{"$tri", `"create":{"board":"$site","column":"$todo","title":"Wall"}`, "|Wall> was created in To do (Mona Lisa)"},
			{"$tri", `"board":"$other","move":"$inbox"`, "|Wall> moved from To do on the board Website to Inbox (" + hexed("$mona") + ")"},
		} {
			s.change(c.key, c.change)
			assert.Equal(t, []string{hexed("<https://app.example/cards/"+c.key) + c.want}, s.slack())
		}
		s.post(s.member, "/subscriptions/weekly/run", `{}`)
		digest := strings.Join(s.slack(), "")
		assert.Contains(t, digest, hexed("• <https://app.example/cards/$one|NW-1 Door>"))
		assert.Contains(t, digest, hexed("• <https://app.example/cards/$two|Roof>"))
	})
}

func TestTextsHaveNamesAndProgramsGetIDs(t *testing.T) {
	t.Parallel()
	const text = `@${card.assignees}: ${actor.display_name} moved ${card.display_name} to ${card.column_name} on ${card.board_title}` +
		` [${card.label_names.join('+')}] [${card.assignee_names.join('+')}] ${card.url}`
	for _, compact := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := newHexSite(t)
			s.post(s.editor, "/subscriptions", fmt.Sprintf(`{"name":"sync","feed":true,"compact":%t,"bot":"app"}`, compact))
			s.post(s.member, "/bots", `{"name":"hook","url":"https://customer.example"}`)
			const on = `"on":{"board":"$site","to":"$done"},"if":{"labels_all":["Bug"]}`
			s.post(s.member, "/subscriptions", `{"name":"say",`+on+`,"do":{"comment":"`+text+`"}}`)
			s.post(s.member, "/subscriptions", `{"name":"tell",`+on+`,"bot":"chat","args":{"text":"`+text+`"}}`)
			s.post(s.member, "/subscriptions", `{"name":"call",`+on+`,"bot":"hook","args":{"who":"@${card.assignees} ${card.labels[0]} ${card.column}"}}`)

			// The triggers outlast a rename of all that they name.
			s.website.Labels[0].Name = "Defect"
			s.website.Columns[2].Name = "Shipped"
			s.website.People[0].Name = "Mona L."
			s.declare()
			s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door","display_name":"NW-1","labels":["$bug"],"assignees":["$mona","$guest"]}`)
			s.take("app")
			s.change("$one", `"move":"$done"`)

			want := hexed("@Mona L.: Mona L. moved NW-1 to Shipped on Website [Defect] [Mona L.+an unknown person] https://app.example/cards/$one")
			assert.Equal(t, []string{want}, s.slack())
			called := s.take("hook")
			require.Len(t, called, 1)
			assert.Equal(t, hexed("@$mona @$guest $bug $done"), called[0].Args["who"])
			assert.Nil(t, called[0].Event.DisplayNames)
			fed := slices.DeleteFunc(s.take("app"), func(b trigger.LaunchBody) bool { return b.Comment == nil })
			require.Len(t, fed, 1)
			assert.Equal(t, want, fed[0].Comment.Text)
			assert.Equal(t, &[]string{hexed("$mona"), hexed("$guest")}, fed[0].Comment.Mentions)
			assert.Equal(t, []string{hexed("$bug")}, fed[0].State.Labels)
		})
	}
}

func TestOnlyALaunchThatNeedsNamesWaitsForThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/bots", `{"name":"hook","url":"https://customer.example"}`)
		s.post(s.member, "/subscriptions", `{"name":"tell","on":{"kinds":["card.commented"]},"bot":"chat","args":{"text":"${card.board_title}"}}`)
		s.post(s.member, "/subscriptions", `{"name":"say","on":{"kinds":["card.edited"]},"do":{"comment":"${card.board_title}"}}`)
		s.post(s.member, "/subscriptions", `{"name":"call","on":{"kinds":["card.edited"]},"bot":"hook","args":{"title":"${card.title}"}}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		var down atomic.Bool
		s.Store.On("BoardGet", func(context.Context) error {
			if down.Load() {
				return errors.New("no boards")
			}
			return nil
		})
		down.Store(true)
		s.post(s.editor, "/subscriptions/tell/run", `{"card":"key:$one"}`)
		s.post(s.editor, "/subscriptions/say/run", `{"card":"key:$one"}`)
		s.post(s.editor, "/subscriptions/call/run", `{"card":"key:$one"}`)
		assert.Len(t, s.take("hook"), 1)
		assert.Empty(t, s.slack())

		down.Store(false)
		time.Sleep(time.Minute)
		assert.Contains(t, s.slack(), "Website")
		assert.Contains(t, s.Get(t, s.editor, hexed("/v1/tenants/acme/cards/key:$one/comments")).Body, `"body":"Website"`)
	})
}

// signedIn returns a visitor with a token.
func (s *hexSite) signedIn(token string) *visitor {
	v := s.visit(s.t)
	v.post(s.t, "/sign-in", "token", token)
	return v
}

func TestThePageOfADeclaredBoard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.change("$one", `"create":{"board":"$site","column":"$ice","title":"Door"}`)
		s.website.Columns = s.website.Columns[:1]
		s.declare()
		v := s.signedIn(s.editor)
		page := v.get(t, hexed("/w/acme/boards/$site")).Body
		assert.Contains(t, page, `Icebox <span class="n">1</span> <span class="n">(removed)</span>`)
		assert.Contains(t, page, hexed(`href="/w/acme/cards/$site-1"`), "an operator gets the card's history")
		for _, absent := range []string{"new-card", "/columns", "Delete this board", "Add the workflow", hexed("column=$ice")} {
			assert.NotContains(t, page, absent)
		}
		assert.Contains(t, v.get(t, hexed("/w/acme/cards/$site-1")).Body, hexed(`href="https://app.example/cards/$one"`))
		assert.Equal(t, http.StatusNotFound, v.get(t, hexed("/w/acme/boards/$site/columns")).Status)
		assert.Equal(t, http.StatusNotFound, v.get(t, hexed("/w/acme/boards/$site/new-card")).Status)

		for i := 2; i < tracker.DeclaredBoardsMax; i++ {
			s.do(t, s.editor, http.MethodPost, "/board-changes", fmt.Sprintf(`{"board":"%024x","version":1,"title":"Board %d"}`, i, i), nil)
		}
		page = v.get(t, fmt.Sprintf("/w/acme/boards/%024x", 2)).Body
		assert.Contains(t, page, "This board has no columns")
		assert.Contains(t, page, ">Board 999</a>")
		s.post(s.editor, "/board-changes", `{"board":"$other","version":2,"delete":true}`)
		assert.Contains(t, v.get(t, hexed("/w/acme/boards/$other")).Body, "This board was deleted")
	})
}

func TestATriggersPageExplainsACardWithDeclaredNames(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"tell","on":{"board":"$site"},"if":{"labels_all":["$bug"]},"bot":"chat"}`)
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door"}`)
		assert.Contains(t, s.signedIn(s.editor).get(t, "/w/acme/triggers/tell?find=Door").Body, ">Add Bug</button>")
	})
}

func TestALiveUpdateHasThePresentNames(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		news := s.signedIn(s.member).follow(t, hexed("/w/acme/stream?board=$site"))
		s.change("$one", `"create":{"board":"$site","column":"$todo","title":"Door","labels":["$bug"]}`)
		assert.Contains(t, until(t, news, "card", "Door"), "Bug")

		s.website.Labels[0].Name = "Defect"
		s.declare()
		s.post(s.member, "/bots", `{"name":"m-zapier","url":"https://customer.example","reports":true}`)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$ice"},"bot":"m-zapier"}`)
		s.change("$one", `"move":"$ice"`)
		card := until(t, news, "card", "zapier")
		assert.Contains(t, card, "Defect")
		assert.NotContains(t, card, "m-zapier")
	})
}
