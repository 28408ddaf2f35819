package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// amount is a measured number.
type amount struct {
	Value float64 `json:"value"`
	// AtLeast says that the scene stopped waiting, so the true value is higher.
	AtLeast bool `json:"at_least,omitempty"`
}

func exactly[T int | float64](value T) amount { return amount{Value: float64(value)} }

func (a amount) dividedBy(b amount) amount { return amount{a.Value / b.Value, a.AtLeast} }

func (a amount) String() string {
	if a.AtLeast {
		return fmt.Sprintf(">%.2f", a.Value)
	}
	return strings.TrimSuffix(fmt.Sprintf("%.2f", a.Value), ".00")
}

// ranked returns the amount that has n smaller ones. It is a lower bound if one of those is.
func ranked(all []amount, n int) amount {
	sorted := slices.SortedFunc(slices.Values(all), func(a, b amount) int { return cmp.Compare(a.Value, b.Value) })
	return amount{sorted[n].Value, countBounds(sorted[:n+1]) > 0}
}

func middle(all []amount) amount { return ranked(all, len(all)/2) }

func worst(all []amount) amount { return ranked(all, len(all)-1) }

func p95(all []amount) amount { return ranked(all, (len(all)*95+99)/100-1) }

// countBounds returns how many of the amounts are lower bounds.
func countBounds(all []amount) (n int) {
	for _, a := range all {
		if a.AtLeast {
			n++
		}
	}
	return n
}

// reading is one result of a scene.
type reading struct {
	measure string
	amount  amount
}

// table collects the readings of all scenes, systems and runs.
type table struct {
	Systems []string   `json:"systems"`
	Rows    []tableRow `json:"rows"`
}

type tableRow struct {
	Scene   string     `json:"scene"`
	Measure string     `json:"measure"`
	Amounts [][]amount `json:"amounts"` // by system and run
}

func (t *table) add(system int, scene string, readings []reading) {
	for _, r := range readings {
		i := slices.IndexFunc(t.Rows, func(row tableRow) bool { return row.Scene == scene && row.Measure == r.measure })
		if i < 0 {
			i = len(t.Rows)
			t.Rows = append(t.Rows, tableRow{scene, r.measure, make([][]amount, len(t.Systems))})
		}
		t.Rows[i].Amounts[system] = append(t.Rows[i].Amounts[system], r.amount)
	}
}

// print writes the medians of the runs, with a column for each system.
func (t *table) print(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\nscene\tmeasure\t%s\n", strings.Join(t.Systems, "\t"))
	for _, row := range t.Rows {
		fmt.Fprintf(w, "%s\t%s", row.Scene, row.Measure)
		for _, amounts := range row.Amounts {
			if len(amounts) == 0 {
				fmt.Fprint(w, "\t-")
			} else {
				fmt.Fprintf(w, "\t%s", middle(amounts))
			}
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}

// ratio names a measure, and two systems to compare in it.
type ratio struct{ measure, of, to string }

// printScene prints one scene, and then the ratios of its medians.
func (t *table) printScene(out io.Writer, scene string, ratios []ratio) error {
	rows := slices.DeleteFunc(slices.Clone(t.Rows), func(row tableRow) bool { return row.Scene != scene })
	if len(rows) == 0 {
		return nil
	}
	if err := (&table{t.Systems, rows}).print(out); err != nil {
		return err
	}
	for _, r := range ratios {
		if value, ok := t.ratioOf(scene, r); ok {
			fmt.Fprintf(out, "  %6s  %s to %s: %s\n", value, r.of, r.to, r.measure)
		}
	}
	return nil
}

// ratioOf divides two medians of a scene. ok is false if one of them was not measured.
func (t *table) ratioOf(scene string, r ratio) (_ amount, ok bool) {
	row := slices.IndexFunc(t.Rows, func(row tableRow) bool { return row.Scene == scene && row.Measure == r.measure })
	of, to := slices.Index(t.Systems, r.of), slices.Index(t.Systems, r.to)
	if min(row, of, to) < 0 {
		return amount{}, false
	}
	amounts := t.Rows[row].Amounts
	if len(amounts[of]) == 0 || len(amounts[to]) == 0 {
		return amount{}, false
	}
	return middle(amounts[of]).dividedBy(middle(amounts[to])), true
}
