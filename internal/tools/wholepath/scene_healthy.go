package main

import (
	"context"
	"time"
)

const (
	healthyMoves = 1000
	idleFor      = 20 * time.Second
)

// healthyScene measures idle servers, and then makes the trials of -moves and -backlog.
func healthyScene() scene {
	return scene{name: "healthy", groups: []string{badDay}, play: playHealthy}
}

func playHealthy(ctx context.Context, st *stage) ([]reading, error) {
	b := st.plainBot
	if err := st.addCards(ctx, healthyMoves); err != nil {
		return nil, err
	}
	warm := st.saturate(ctx, b, healthyMoves/10)
	sleep(ctx, restAfter)
	idle, err := st.metered(ctx, b, func() (result, error) {
		sleep(ctx, idleFor-afterwards)
		return result{}, nil
	})
	if err != nil {
		return nil, err
	}
	plain, err := st.metered(ctx, b, func() (result, error) { return st.saturate(ctx, b, healthyMoves), nil })
	if err != nil {
		return nil, err
	}
	changes, err := st.fillBacklog(ctx, b, healthyMoves)
	if err != nil {
		return nil, err
	}
	drain, err := st.metered(ctx, b, func() (result, error) { return st.drain(ctx, b, changes) })
	if err != nil {
		return nil, err
	}
	for _, r := range []result{warm, idle, plain, drain} {
		if err := r.faults(); err != nil {
			return nil, err
		}
	}
	return []reading{
		{"idle: commands an hour", exactly(idle.Cost["commands"] / idleFor.Hours())},
		{"plain: launches a second", exactly(plain.Rate)},
		{"plain: commands for a launch", exactly(plain.Cost["commands"])},
		{"drain: launches a second", exactly(drain.Rate)},
		{"drain: commands for a launch", exactly(drain.Cost["commands"])},
	}, nil
}
