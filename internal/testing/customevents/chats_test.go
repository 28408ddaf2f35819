package customevents

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// service is a stand-in for a service of docs/recipes.md, as its vendor's documentation describes it.
type service struct {
	// target is the path and the query that it serves.
	target, secret, authorization string
	// read returns the text that people see, or an error for an invalid body.
	read     func(body []byte) (string, error)
	status   int
	response string
}

// strictly decodes JSON, and rejects unknown fields.
func strictly(body []byte, into any) error {
	decoder := json.NewDecoder(strings.NewReader(string(body)))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// readText reads a body that has only a text of up to limit characters.
func readText(limit int) func([]byte) (string, error) {
	return func(body []byte) (string, error) {
		var message struct{ Text string }
		err := strictly(body, &message)
		return message.Text, errors.Join(err, checkLength(message.Text, limit))
	}
}

func checkLength(text string, limit int) error {
	if strings.TrimSpace(text) == "" || len(utf16.Encode([]rune(text))) > limit {
		return fmt.Errorf("the text must have 1 to %d characters", limit)
	}
	return nil
}

func readDiscord(body []byte) (string, error) {
	var message struct {
		Content         string
		AllowedMentions struct{ Parse []string } `json:"allowed_mentions"`
	}
	err := strictly(body, &message)
	if parse := message.AllowedMentions.Parse; parse == nil || len(parse) > 0 {
		err = errors.New("mentions are allowed")
	}
	return message.Content, errors.Join(err, checkLength(message.Content, 2000))
}

// readTeams shows a single line break as a space, as Markdown does.
func readTeams(body []byte) (string, error) {
	var message struct {
		Type        string
		Attachments []struct {
			ContentType string
			ContentURL  *string
			Content     struct {
				Type, Version string
				Body          []struct {
					Type, Text string
					Wrap       bool
				}
			}
		}
	}
	if err := strictly(body, &message); err != nil || message.Type != "message" || len(message.Attachments) != 1 || len(body) > 28_000 {
		return "", errors.Join(err, errors.New("expected a message of up to 28 kB with an attachment"))
	}
	attachment := message.Attachments[0]
	card := attachment.Content
	isCard := attachment.ContentType == "application/vnd.microsoft.card.adaptive" && card.Type == "AdaptiveCard" && card.Version != ""
	if !isCard || len(card.Body) != 1 || card.Body[0].Type != "TextBlock" || !card.Body[0].Wrap {
		return "", errors.New("expected an Adaptive Card with a wrapped text")
	}
	return strings.NewReplacer("\n\n", "\n", "\n", " ").Replace(card.Body[0].Text), nil
}

// adfNode is a node of the Atlassian Document Format.
type adfNode struct {
	Type, Text string
	Version    int
	Content    []adfNode
}

func readJiraComment(body []byte) (string, error) {
	var comment struct{ Body adfNode }
	err := strictly(body, &comment)
	node := comment.Body
	for _, parent := range []string{"doc", "paragraph"} {
		if node.Type != parent || len(node.Content) != 1 {
			return "", errors.New("INVALID_INPUT")
		}
		node = node.Content[0]
	}
	if node.Type != "text" || comment.Body.Version != 1 {
		return "", errors.New("INVALID_INPUT")
	}
	return node.Text, errors.Join(err, checkLength(node.Text, 32_767))
}

func readJiraTransition(body []byte) (string, error) {
	var request struct{ Transition struct{ ID string } }
	err := strictly(body, &request)
	return request.Transition.ID, err
}

// serve returns the stand-in's URL, and the texts that it has accepted.
func (s *service) serve(t *testing.T) (string, <-chan string) {
	t.Helper()
	texts := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		text, err := s.read(body)
		switch {
		case r.Method != http.MethodPost || r.RequestURI != s.target:
			http.NotFound(w, r)
		case r.Header.Get("Authorization") != s.authorization:
			http.Error(w, "wrong credentials", http.StatusUnauthorized)
		case r.Header.Get("Content-Type") != "application/json":
			http.Error(w, "expected JSON", http.StatusUnsupportedMediaType)
		case err != nil:
			http.Error(w, err.Error(), http.StatusBadRequest)
		default:
			texts <- text
			w.WriteHeader(s.status)
			_, _ = io.WriteString(w, s.response)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, texts
}

var recipeOrigin = regexp.MustCompile(`url: https://[^/]+`)

// connect applies a bot's recipe and more lists. It returns a function that sends the next launch to the service, and
// returns the text that people see there.
func (s *service) connect(r *replica, bot, more string) (next func() string) {
	r.Helper()
	url, texts := s.serve(r.T)
	file := manual.Example(r.T, "docs/recipes.md", "- name: "+bot+"\n")
	variable := regexp.MustCompile(`env: (\w+)`).FindStringSubmatch(file)[1]
	for _, text := range []string{recipeOrigin.ReplaceAllString(file, "url: "+url), more} {
		body, err := trigger.EncodeJSON(api.ApplyBody{File: inTenant(text), Secrets: []api.ApplySecret{{Env: variable, Text: s.secret}}})
		require.NoError(r, err)
		r.call(http.StatusOK, "POST /v1/apply", body)
	}
	launcher := launch.New(launch.HTTPParams{Networks: launch.Loopback})
	r.Cleanup(launcher.Close)
	return func() string {
		request := wait.Receive(r.T, "a launch", r.launched)
		request.Record = nil // the engine's call of its launcher has returned
		_, err := launcher.Launch(r.Context(), request)
		require.NoError(r, err)
		return <-texts
	}
}

func chats() map[string]*service {
	const (
		workflow = "automations/direct/workflows/0a1b/triggers/manual/paths/invoke?api-version=1&sp=%2Ftriggers%2Fmanual%2Frun&sv=1.0&sig=a-b_c"
		space    = "AAAA/messages?key=a-b&token=c_d%3D"
	)
	return map[string]*service{
		"discord":     {target: "/api/v10/webhooks/17/a-token?wait=true", secret: "17/a-token", read: readDiscord, status: 200, response: `{"id":"1130"}`},
		"teams":       {target: "/powerautomate/" + workflow, secret: workflow, read: readTeams, status: 202},
		"mattermost":  {target: "/hooks/abcdefgh", secret: "abcdefgh", read: readText(16_383), status: 200, response: "ok"},
		"google-chat": {target: "/v1/spaces/" + space, secret: space, read: readText(4096), status: 200, response: `{"name":"spaces/AAAA/messages/B"}`},
	}
}

// chatMention matches a mention in any of the chats, after entities are decoded.
var chatMention = regexp.MustCompile(`@[\w&!]|<[\w!#]`)

const loudTitle = "@everyone @channel x.@all &#64;here <!here> <@17> <@&18> <users/all> <at>Ana</at>"

func (r *replica) createCard(fields string) {
	r.Helper()
	r.call(http.StatusCreated, "POST "+home+"/cards", fmt.Sprintf(`{"board":"work","column":"todo","title":%q%s}`, loudTitle, fields))
}

func (r *replica) runForAll(name string) {
	r.Helper()
	r.call(http.StatusCreated, "POST "+home+"/subscriptions/"+name+"/run", `{"all":true}`)
}

// announce appends the event of a new problem.
func (r *replica) announce(summary string) {
	r.Helper()
	event := trigger.Event{
		TenantID: tenant, Source: trigger.SourceCustom, Problem: &trigger.ProblemReport{Summary: summary, URL: "https://x.example"},
		BoardEvent: tracker.BoardEvent{EID: "custom:problem", Kind: trigger.KindProblemOpened, At: r.store.Now()},
	}
	_, _, err := engine.New(engine.Params{Store: r.store, Logger: zerolog.Nop(), Name: "alerts"}).Board.Relay.AppendNew(r.Context(), event, time.Now())
	require.NoError(r, err)
}

func TestRecipeChats(t *testing.T) {
	t.Parallel()
	for name, chat := range chats() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := start(t, boardmem.New(), inTenant(""))
			send := chat.connect(r, name, strings.ReplaceAll(`triggers:
  - {name: moved, on: {board: work, to: done}, bot: BOT}
  - {name: open, on: {board: work, schedule: "0 0 29 2 *"}, digest: true, bot: BOT}
  - {name: alert, on: {kinds: [triggerd.problem_opened]}, bot: BOT}`, "BOT", name))
			next := func() string {
				text := send()
				require.NotRegexp(t, chatMention, html.UnescapeString(text))
				return strings.ReplaceAll(text, "\u2060", "")
			}
			for range 30 {
				r.createCard("")
			}
			r.call(http.StatusOK, "POST "+home+"/cards/work-1/move", `{"column":"done"}`)
			require.Regexp(t, `^work-1 `+regexp.QuoteMeta(loudTitle)+` \(http://localhost:\d+/w/home/cards/\S+\) moved from todo to done \(admin\)$`, next())

			r.runForAll("open")
			digest := next()
			require.True(t, strings.HasPrefix(digest, "open: 29 cards\n• work-"), digest)
			require.True(t, strings.HasSuffix(digest, fmt.Sprintf("\nand %d more", 29-strings.Count(digest, "•"))), digest)

			r.announce("2 launches failed: " + loudTitle)
			require.Equal(t, "Problem: 2 launches failed: "+loudTitle+"\nSee the details (https://x.example), or run `triggerd status`.", next())
		})
	}
}

func TestRecipeSlackMention(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), inTenant(""))
	slack := &service{target: "/services/T1/B1/abcdefgh", secret: "T1/B1/abcdefgh", read: readText(40_000), status: 200, response: "ok"}
	next := slack.connect(r, "slack", manual.Example(t, "docs/recipes.md", "name: urgent")+`
  - {name: open, on: {board: work, schedule: "0 0 29 2 *"}, digest: true, bot: slack, args: {text: "<!here> ${total} open"}}`)
	r.createCard(`,"labels":["urgent"]`)
	title := regexp.QuoteMeta(strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(loudTitle))
	require.Regexp(t, `^<@U012AB3CD> urgent: <http://localhost:\d+/w/home/cards/[^|]+\|`+title+`>$`, next())
	r.runForAll("open")
	require.Regexp(t, `^<!here> 1 open\n• <http://localhost`, next())
}

func TestADigestHasItsTotalAndAssignees(t *testing.T) {
	t.Parallel()
	r := start(t, boardmem.New(), inTenant(`bots:
  - {name: list, url: "http://127.0.0.1:1/${args.n}", body: '${args.n}: ${cards.map(c, c.name + "=" + c.assignees.join("+")).join(" ")}'}
triggers:
  - {name: open, on: {board: work, schedule: "0 0 29 2 *"}, digest: true, bot: list, args: {n: "${total}"}}`))
	r.createCard(`,"assignees":["ana","bo"],"due":"2027-01-01"`)
	r.createCard("")
	r.runForAll("open")
	request := wait.Receive(t, "the digest", r.launched)
	require.Equal(t, "2: work-1=ana+bo work-2=", request.Body)
	require.Equal(t, "2", request.URLValues[0].Value)

	preview := r.call(http.StatusOK, "POST "+home+"/subscriptions/open/dry-run?sample=true", "")
	require.Contains(t, preview, `{"field":"args.n","text":"2"}`)
}

func TestRecipeJira(t *testing.T) {
	t.Parallel()
	const credentials = "YW5hQGV4YW1wbGUuY29tOnRva2Vu"
	labeled := strings.Replace(jiraCreated(7, "Low", ""), `"summary": "Issue 7"`, `"summary": "[~ana] \"fails\"", "labels": ["needs-info"]`, 1)
	t.Run("comment", func(t *testing.T) {
		t.Parallel()
		r := start(t, boardmem.New(), inTenant(jiraHook), "SECRET")
		jira := &service{target: "/rest/api/3/issue/APP-7/comment", secret: credentials, authorization: "Basic " + credentials, read: readJiraComment, status: 201, response: `{"id":"10000"}`}
		next := jira.connect(r, "jira-comment", "triggers: [{name: note, on: {kinds: [note.added]}, bot: jira-comment}]")
		r.signed("jira", labeled)
		require.Equal(t, `Please add the steps to reproduce "[~ana] "fails"".`, next())
		r.call(http.StatusAccepted, send, `{"id":"1","kind":"note.added","card":"APP-7"}`)
		require.Contains(t, next(), `APP-7 [~ana] "fails" (https://jira.example/browse/APP-7)`)
	})
	t.Run("transition", func(t *testing.T) {
		t.Parallel()
		r := start(t, boardmem.New(), inTenant(jiraHook), "SECRET")
		jira := &service{target: "/rest/api/3/issue/APP-7/transitions", secret: credentials, authorization: "Basic " + credentials, read: readJiraTransition, status: 204}
		next := jira.connect(r, "jira-transition", "triggers: [{name: finish, if: {labels_all: [needs-info]}, bot: jira-transition}]")
		r.signed("jira", labeled)
		require.Equal(t, "31", next())
	})
	// Jira would take the name of the local card work-1 for the key of the issue WORK-1.
	for _, bot := range []string{"jira-comment", "jira-transition"} {
		t.Run(bot+" sends nothing for a local card", func(t *testing.T) {
			t.Parallel()
			r := start(t, boardmem.New(), inTenant(jiraHook), "SECRET")
			jira := &service{secret: credentials, read: readJiraTransition}
			jira.connect(r, bot, "triggers: [{name: any, on: {kinds: [card.created]}, bot: "+bot+"}]")
			r.createCard("")
			wait.Until(t, "the launch fails", func() bool { return len(list[struct{}](r, "/effects?state=failed")) == 1 })
			require.Empty(t, r.launched)
		})
	}
}
