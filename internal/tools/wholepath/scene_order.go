package main

import (
	"context"
	"encoding/json"
	"strconv"
	"time"
)

const (
	// orderPatience is how long the launches of one bulk move may take.
	orderPatience = time.Minute
	// orderRest is how long the servers get to finish the previous step.
	orderRest = 3 * time.Second
	// otherEvents is how many events for another bot follow a move, so that each replica gets some.
	otherEvents = 4
)

const orderTenant = `  - id: order
    boards: [{name: work, columns: [{id: c0}, {id: warm}, {id: plain}, {id: ordered}]}]
    bots:
      - {name: warm, url: "BOTS/warm", secret: {env: SECRET}}
      - {name: plain, url: "BOTS/plain", secret: {env: SECRET}}
      - {name: ordered, url: "BOTS/ordered", secret: {env: SECRET}}
      - {name: other, url: "BOTS/other", secret: {env: SECRET}}
    subscriptions:
      - {name: warm, bot: warm, on: {board: work, to: warm}, max_per_minute: 0}
      - {name: plain, bot: plain, on: {board: work, to: plain}, max_per_minute: 0}
      - {name: ordered, bot: ordered, on: {board: work, to: ordered}, max_per_minute: 0, order: card}
      - {name: other, bot: other, on: {kinds: [bench.sent]}, max_per_minute: 0}
`

// orderScene compares a bulk move whose trigger has order: card with one whose trigger has no order.
func orderScene() scene {
	return scene{name: "order", groups: []string{badDay}, distant: true, tenants: orderTenant, play: playOrder}
}

// moveDelays has the delays of a bulk move's response and last launch, and the worst one of another bot just after the move.
type moveDelays struct{ response, last, other amount }

func playOrder(ctx context.Context, st *stage) ([]reading, error) {
	ids := make([]string, bulkMax)
	err := inBurst(len(ids), func(i int) error {
		out, err := st.createCard(ctx, "order", strconv.Itoa(i))
		if err != nil {
			return err
		}
		return json.Unmarshal(out, &struct{ ID *string }{&ids[i]})
	})
	if err != nil {
		return nil, err
	}
	other := st.addBot("other", acceptAll)
	st.wire.delay.Store(int64(distance))
	delays := map[string]moveDelays{}
	for _, column := range []string{"warm", "plain", "ordered"} {
		sleep(ctx, orderRest)
		if delays[column], err = st.timeMove(ctx, ids, column, other); err != nil {
			return nil, err
		}
	}
	return []reading{
		{"response without order, s", delays["plain"].response},
		{"response with order, s", delays["ordered"].response},
		{"last launch without order, s", delays["plain"].last},
		{"last launch with order, s", delays["ordered"].last},
		{"ratio of the last launches", delays["ordered"].last.dividedBy(delays["plain"].last)},
		{"another bot without order, s", delays["plain"].other},
		{"another bot with order, s", delays["ordered"].other},
	}, nil
}

// timeMove moves the cards with one request, sends events for the other bot, and waits for all launches.
func (st *stage) timeMove(ctx context.Context, ids []string, column string, other *sceneBot) (moveDelays, error) {
	b := st.addBot(column, acceptAll)
	body, _ := json.Marshal(bulkMove{Board: "work", Column: column, Cards: ids})
	began := time.Now()
	if _, err := st.request(ctx, "POST", "/v1/tenants/order/bulk/cards/move", string(body)); err != nil {
		return moveDelays{}, err
	}
	response := exactly(time.Since(began).Seconds())
	deadline := began.Add(orderPatience)
	others := make([]amount, otherEvents)
	err := atIntervals(ctx, otherEvents, time.Second/2, func(i int) (err error) {
		others[i], err = st.timeEvent(ctx, "order", column+strconv.Itoa(i), other, deadline)
		return err
	})
	if err != nil {
		return moveDelays{}, err
	}
	delays := make([]amount, len(ids))
	for i := range ids {
		delays[i] = b.delay(ctx, strconv.Itoa(i), began, deadline)
	}
	return moveDelays{response, worst(delays), worst(others)}, nil
}
