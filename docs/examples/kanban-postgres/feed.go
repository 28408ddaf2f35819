package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"
	_ "time/tzdata" // for machines without a database of time zones

	"github.com/jackc/pgx/v5"
)

// result has the fields that triggerd.receive asks the application to write.
type result struct {
	Key          string   `json:"key"`
	Move         string   `json:"move"`
	AddLabels    []string `json:"add_labels"`
	RemoveLabels []string `json:"remove_labels"`
	Assign       []string `json:"assign"`
	Unassign     []string `json:"unassign"`
	Due          *string  `json:"due"`
	Locked       *bool    `json:"locked"`
	Comment      *struct {
		Text string `json:"text"`
	} `json:"comment"`
}

// receive handles the launches of the feed, and those that report problems. After an error, triggerd retries.
func (a *app) receive(_ http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	team := r.PathValue("team")
	body, err := a.verifiedBody(r)
	if err != nil {
		return err
	}
	var launch struct {
		Event struct {
			Kind    string
			Problem struct{ ID, Summary string }
		}
	}
	if err := json.Unmarshal(body, &launch); err != nil {
		return err
	}
	problem := launch.Event.Problem
	switch launch.Event.Kind {
	case "triggerd.problem_opened":
		_, err = a.db.Exec(ctx, `
			insert into problem (team_id, id, summary) values ($1, $2, $3)
			on conflict (team_id, id) do update set summary = $3`, team, problem.ID, problem.Summary)
	case "triggerd.problem_cleared":
		_, err = a.db.Exec(ctx, "delete from problem where team_id = $1 and id = $2", team, problem.ID)
	default:
		err = pgx.BeginTxFunc(ctx, a.db, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, func(tx pgx.Tx) error {
			var res *result
			if err := tx.QueryRow(ctx, "select triggerd.receive($1, $2)", team, body).Scan(&res); err != nil || res == nil {
				return err
			}
			return res.store(ctx, tx, team)
		})
	}
	return err
}

// store writes the result. The schema sends back each value that store leaves out, as a refusal.
func (res *result) store(ctx context.Context, tx pgx.Tx, team string) error {
	c, err := lockCard(ctx, tx, team, res.Key)
	if errors.Is(err, errNoSuchCard) {
		return nil // a comment can arrive after its card's deletion
	}
	if err != nil {
		return err
	}
	if res.Move != "" {
		err := tx.QueryRow(ctx, "select id from list where board_id = $1 and id = $2", c.board, res.Move).Scan(&c.List)
		if err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
	}
	if res.Due != nil {
		if err := c.setDueDay(*res.Due); err != nil {
			return err
		}
	}
	if res.Locked != nil {
		c.Locked = *res.Locked
	}
	c.changeLabels(res.AddLabels, res.RemoveLabels)
	c.Assignees = changed(c.Assignees, res.Assign, res.Unassign)
	if err := c.save(ctx, tx); err != nil {
		return err
	}
	if res.Comment != nil {
		_, err = tx.Exec(ctx, "insert into comment (card_id, body) values ($1, $2)", c.id, res.Comment.Text)
	}
	return err
}

func changed(ids, add, remove []string) []string {
	kept := slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(remove, id) })
	return append(kept, add...)
}

// changeLabels also changes the priority and the flag "completed", which automation.sql offers as labels.
func (c *card) changeLabels(add, remove []string) {
	c.Labels = changed(c.Labels, add, remove)
	if c.Priority != nil && slices.Contains(remove, *c.Priority) {
		c.Priority = nil
	}
	if slices.Contains(remove, "completed") {
		c.Completed = false
	}
	for _, label := range add {
		switch label {
		case "low", "medium", "high":
			c.Priority = &label
		case "completed":
			c.Completed = true
		}
	}
}

// setDueDay moves the due time to a day in the team's zone, or removes it for "". A new due time is noon.
func (c *card) setDueDay(day string) error {
	if day == "" {
		c.DueAt = nil
		return nil
	}
	zone, err := time.LoadLocation(c.timeZone)
	if err != nil {
		return err
	}
	clock := "12:00:00"
	if c.DueAt != nil {
		clock = c.DueAt.In(zone).Format(time.TimeOnly)
	}
	dueAt, err := time.ParseInLocation(time.DateTime, day+" "+clock, zone)
	c.DueAt = &dueAt
	return err
}
