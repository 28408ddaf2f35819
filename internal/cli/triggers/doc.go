// Package triggers has the commands that configure boards and their rules: triggers, boards, projections,
// apply and export.
package triggers
