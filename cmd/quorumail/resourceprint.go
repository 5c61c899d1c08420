package main

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func (r resourceCLI) list(cmd *cobra.Command, _ []string) error {
	api, err := client(cmd)
	if err != nil {
		return err
	}
	answer := reflect.New(reflect.SliceOf(r.Item)).Interface() // typed, so that --json keeps the order of the fields
	if err := api.Call(cmd.Context(), r.List.Method, admin.Empty{}, answer); err != nil {
		return err
	}
	objects := resource.As[[]resource.Values](answer)
	header, rows := "", make([][]string, len(objects))
	for _, f := range r.Where(func(f resource.Field) bool { return !f.Detail && !f.Secret }) {
		header += " " + strings.ToUpper(f.Flag)
		for i, o := range objects {
			rows[i] = append(rows[i], plain(fieldText(f, o)))
		}
	}
	return show(cmd, answer, header, rows)
}

// show prints all objects with this first key. With further keys, its JSON is a list.
func (r resourceCLI) show(cmd *cobra.Command, args []string) error {
	objects, err := r.find(cmd, args[0])
	switch {
	case err != nil:
		return err
	case len(objects) == 0:
		return store.Errorf(store.ErrNotFound, "there is no %s for %s", r.Noun, args[0])
	case wantsJSON(cmd) && len(r.Inputs(r.Show)) > 1:
		return printJSON(cmd.OutOrStdout(), objects)
	case wantsJSON(cmd):
		return printJSON(cmd.OutOrStdout(), objects[0])
	}
	var rows [][]string
	for _, o := range objects {
		rows = append(rows, nil)
		for _, f := range r.Fields {
			name := f.Flag + ":"
			for line := range strings.Lines(fieldText(f, o)) {
				rows, name = append(rows, []string{name, plain(strings.TrimSuffix(line, "\n"))}), ""
			}
		}
	}
	return printTable(cmd.OutOrStdout(), rows[1:])
}

func (r resourceCLI) find(cmd *cobra.Command, name string) ([]resource.Values, error) {
	key := r.Fields[0]
	if r.Show.Method != "" {
		o, err := call[resource.Values](cmd, r.Show.Method, resource.Values{key.Name: name})
		return []resource.Values{o}, err
	}
	api, err := client(cmd)
	if err != nil {
		return nil, err
	}
	all, err := r.Fetch(cmd.Context(), api)
	name = name[:strings.LastIndexByte(name, '@')+1] + cmp.Or(admin.DomainOf(name), name)
	return slices.DeleteFunc(all, func(o resource.Values) bool { return !strings.EqualFold(key.Get(o)[0], name) }), err
}

func fieldText(f resource.Field, o resource.Values) string {
	text := strings.Join(f.Get(o), ", ")
	switch {
	case f.Type == resource.Bool || f.Type == resource.File:
		return yesOrNo(text != "" && text != "false")
	case f.Type == resource.Time && text != "":
		return day(resource.As[time.Time](text))
	}
	return text
}
