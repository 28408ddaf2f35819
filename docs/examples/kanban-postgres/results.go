package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
	_ "time/tzdata" // for machines without a database of time zones

	"github.com/jackc/pgx/v5"
)

// result has the fields that triggerd.receive asks the application to write.
type result struct {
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

// store writes the result. The schema sends back each value that store leaves out, as a refusal.
func (w *work) store(ctx context.Context, tx pgx.Tx) error {
	c, err := lockCard(ctx, tx, w.Tenant, w.Key)
	if errors.Is(err, errNoSuchCard) {
		return nil // a comment can arrive after its card's deletion
	}
	if err != nil {
		return err
	}
	if w.Move != "" {
		err := tx.QueryRow(ctx, "select id from list where board_id = $1 and id = $2", c.board, w.Move).Scan(&c.List)
		if err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
	}
	if w.Due != nil {
		if err := c.setDueDay(*w.Due); err != nil {
			return err
		}
	}
	if w.Locked != nil {
		c.Locked = *w.Locked
	}
	c.changeLabels(w.AddLabels, w.RemoveLabels)
	c.Assignees = changed(c.Assignees, w.Assign, w.Unassign)
	if err := c.save(ctx, tx); err != nil {
		return err
	}
	if w.Comment != nil {
		_, err = tx.Exec(ctx, "insert into comment (card_id, body) values ($1, $2)", c.id, w.Comment.Text)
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

// setDueDay moves the due time to a day in the team's zone, or removes it for "". It keeps the time of day, also
// that of a removed due time. A card's first due time is noon.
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
	if former := cmp.Or(c.DueAt, c.removedDueAt); former != nil {
		clock = former.In(zone).Format(time.TimeOnly)
	}
	dueAt, err := time.ParseInLocation(time.DateTime, day+" "+clock, zone)
	c.DueAt = &dueAt
	return err
}
