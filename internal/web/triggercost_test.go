package web

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// callsOf returns how often some work calls the operations of the store.
func (s *site) callsOf(work func(), operations ...string) int {
	var calls atomic.Int64
	for _, op := range operations {
		s.Store.On(op, func(context.Context) error {
			calls.Add(1)
			return nil
		})
	}
	work()
	return int(calls.Load())
}

// logMoves adds moves to Done to the end of the log, and marks them as matched.
func (s *hexSite) logMoves(n int) {
	ctx := s.t.Context()
	head, err := s.Mem.HeadGet(ctx, "acme")
	require.NoError(s.t, err)
	_, err = s.Mem.SeqAllocate(ctx, "acme", n, false)
	require.NoError(s.t, err)
	events := make([]trigger.Event, n)
	for i := range events {
		events[i] = trigger.Event{TenantID: "acme", Seq: head.Seq + int64(i) + 1, Source: trigger.SourceBoard, LoggedAt: time.Now()}
		events[i].BoardEvent = tracker.BoardEvent{
			EID: tracker.NewBoardEID(), Kind: tracker.KindMoved, At: time.Now(), BoardID: s.boardID(), CardID: fmt.Sprint("c", i), CardRev: 2,
			Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, FromColumn: hexed("$todo"), ToColumn: hexed("$done"),
			After: &tracker.Snapshot{BoardID: s.boardID(), ColumnID: hexed("$done"), Title: "Moved"},
		}
	}
	require.NoError(s.t, s.Mem.EventInsertMany(ctx, "acme", events))
	s.settle()
}

func (s *hexSite) boardID() string {
	board, err := s.Mem.Boards().Get(s.t.Context(), "acme", hexed("$site"))
	require.NoError(s.t, err)
	return board.ID
}

func TestTheEditorsFormWaitsForNoForecast(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.createNamed("a", "#1", "")
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat"}`)
		customer := s.signedIn(s.member)
		fields := append(formValues(customer.edit(t, "m-tell").form), "live", "1")

		release := make(chan struct{})
		s.Store.On("EventList", func(context.Context) error {
			<-release
			return nil
		})
		forecast := make(chan seen)
		go func() { forecast <- customer.post(t, withForecast(memberList+"/m-tell/preview"), fields...) }() //nolint:testifylint // after a failure, synctest reports the deadlock
		synctest.Wait()
		began := time.Now()
		form := customer.post(t, memberList+"/m-tell/preview", fields...)
		assert.Equal(t, http.StatusOK, form.Status)
		assert.Contains(t, form.Body, `data-forecast="says" data-pending`)
		assert.Zero(t, time.Since(began))
		close(release)
		assert.Contains(t, (<-forecast).Body, "would have fired")
	})
}

func TestTheEditorsForecastChecksTheLatestEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.createNamed("a", "#1", "")
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-idle","on":{"board":"$site"},"idle":"3d","bot":"chat"}`)
		s.logMoves(2500)
		customer := s.signedIn(s.member)

		var page seen
		reads := s.callsOf(func() { page = customer.get(t, withForecast(memberList+"/m-tell")) }, "EventList")
		assert.LessOrEqual(t, reads, 12)
		page.shows(t, "would have fired for 1000 cards", "Check all 7 days")
		assert.Regexp(t, `Would use about 7[45],\d{3} runs a month`, page.Body, "the estimate covers the whole day")
		customer.get(t, memberList+"/m-tell?all=1").shows(t, "would have fired for 2500 cards")

		assert.Zero(t, s.callsOf(func() { page = customer.get(t, withForecast(memberList+"/m-idle")) }, "EventList"))
		page.shows(t, "This would watch 1 card now")
	})
}

func TestATimersForecastListsItsCardsOnceAndReadsOnlyTheRowsOfMatchingOnes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.createNamed("a", "#1", "")
		s.post(s.member, "/subscriptions", `{"name":"m-idle","on":{"board":"$site"},"if":{"columns":["$done"]},"idle":"3d","bot":"chat"}`)
		s.settle()
		calls := func(operation string) int {
			return s.callsOf(func() { s.post(s.member, "/subscriptions/m-idle/dry-run?quick=true&since=7d", "") }, operation)
		}
		assert.Equal(t, 1, calls("CardList"))
		assert.Zero(t, calls("EffectList"))
	})
}

func TestTheEditorsForecastHasTheReadersTimeZone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.createNamed("a", "#1", "")
		s.post(s.member, "/subscriptions", `{"name":"m-idle","on":{"board":"$site"},"idle":"3d","bot":"chat"}`)
		s.post(s.member, "/subscriptions", `{"name":"m-daily","on":{"board":"$site","schedule":"0 9 * * *","zone":"Europe/Berlin"},"bot":"chat"}`)
		customer := s.signedIn(s.member)
		customer.get(t, memberList+"/m-idle?forecast=1&here=Asia/Tokyo").shows(t, "is due Tue 2000-01-04 09:00 JST")
		customer.get(t, memberList+"/m-daily?forecast=1&here=Asia/Tokyo").shows(t, "(Sat 09:00 CET)")
		customer.get(t, memberList+"/m-daily?forecast=1&here=Europe/Paris").shows(t, "(Sat 09:00)")
		got := s.Send(t, s.member, http.MethodPost, "/v1/tenants/acme/subscriptions/m-idle/dry-run?zone=Mars", "", "")
		assert.Equal(t, http.StatusUnprocessableEntity, got.Status)
		assert.Contains(t, got.Body, "query.zone")
	})
}

func TestTheSearchForACardToExplainReadsTheWholeBoard(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"chat"}`)
		var writes []tracker.CardWrite
		for i := range 2*tracker.CardScanMax + 1 {
			id := fmt.Sprintf("c%04d", i)
			card := &tracker.Card{TenantID: "acme", ID: id, Rev: 1, BoardID: s.boardID(), ColumnID: hexed("$todo"), Position: id, Title: "Task " + id}
			writes = append(writes, tracker.CardWrite{Next: card})
		}
		for _, err := range s.Mem.CardsWrite(t.Context(), writes...) {
			require.NoError(t, err)
		}
		customer := s.signedIn(s.member)
		assert.Contains(t, whySection.FindString(customer.get(t, memberList+"/m-tell?find=Task+c1000").Body), "<bdi>Task c1000</bdi>")
		assert.Contains(t, whySection.FindString(customer.get(t, memberList+"/m-tell?find=Nothing").Body), "No card found")
	})
}

func TestAMembersPagesReadTheNamesAndRowsOfTriggersTogether(t *testing.T) {
	t.Parallel()
	reads := func(triggers int) (n int) {
		synctest.Test(t, func(t *testing.T) {
			s := newHexSite(t)
			for i := range triggers {
				s.website.Labels = append(s.website.Labels, tracker.BoardLabel{ID: fmt.Sprint("l", i), Name: fmt.Sprint("Topic ", i)})
				s.website.People = append(s.website.People, tracker.BoardPerson{ID: fmt.Sprint("u", i), Name: fmt.Sprint("Person ", i)})
			}
			s.declare()
			for i := range triggers {
				s.post(s.member, "/subscriptions", fmt.Sprintf(`{"name":"m-%d","on":{"board":"$site"},"if":{"labels_all":["l%[1]d"]},"do":{"assign":["u%[1]d"]}}`, i))
			}
			customer := s.signedIn(s.member)
			n = s.callsOf(func() {
				customer.get(t, memberList).shows(t, "Topic 1", "Person 1")
				require.Equal(t, http.StatusOK, customer.get(t, "/w/acme/runs").Status)
			}, "TenantGet", "EffectList")
		})
		return n
	}
	few := reads(2)
	require.Positive(t, few)
	require.Equal(t, few, reads(20))
}
