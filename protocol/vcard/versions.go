package vcard

import (
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// This file converts single properties between vCard 3.0 and 4.0 (RFC 6350 Appendix A). A property
// that the other version does not define stays as it is, because clients keep or ignore those.

// applePrefix begins the names that KIND and MEMBER have in vCard 3.0.
const applePrefix = "X-ADDRESSBOOKSERVER-"

// omittedYear is the year that Apple's clients write into a date that has none.
const omittedYear = "1604"

// binaryTypes has the top-level media type of each property that can hold binary data.
var binaryTypes = map[string]string{"PHOTO": "image", "LOGO": "image", "SOUND": "audio", "KEY": "application"}

var (
	// uriEscaper leaves commas and semicolons alone, which clients do not unescape in a URI.
	uriEscaper = strings.NewReplacer(`\`, `\\`, "\r\n", `\n`, "\n", `\n`, "\r", `\n`)
	fullDate   = lazy.Regexp(`^(\d{4})-?(\d\d)-?(\d\d)$`)
	dayOfYear  = lazy.Regexp(`^--(\d\d)-?(\d\d)$`)
	timestamp  = lazy.Regexp(`^(\d{4})-?(\d\d)-?(\d\d)T(\d\d):?(\d\d):?(\d\d)Z$`)
	position3  = lazy.Regexp(`^([-+\d.]+)\\?;([-+\d.]+)$`)
	position4  = lazy.Regexp(`^geo:([-+\d.]+)\\?,([-+\d.]+)$`)
	dataURI    = lazy.Regexp(`^data:([\w.+-]+/[\w.+-]+)?\\?;base64\\?,`)
)

// editable returns a copy of p whose parameters can be set and removed.
func (p property) editable() property {
	params := make(map[string][]string, len(p.params))
	maps.Copy(params, p.params)
	p.params = params
	return p
}

// remove removes one value of a parameter, and reports whether it was there.
func (p property) remove(param, value string) bool {
	if !p.has(param, value) {
		return false
	}
	p.params[param] = slices.DeleteFunc(slices.Clone(p.params[param]), func(v string) bool { return strings.EqualFold(v, value) })
	if len(p.params[param]) == 0 {
		delete(p.params, param)
	}
	return true
}

func (p property) addType(value string) {
	p.params["type"] = append(slices.Clip(p.params["type"]), value)
}

// isExtension reports whether p is a vendor's property, whose parameters mean what the vendor says.
func (p property) isExtension() bool { return strings.HasPrefix(p.name, "X-") }

func toVersion4(p property) property {
	p = p.editable()
	if !p.isExtension() && p.params["pref"] == nil && p.remove("type", "pref") {
		p.params["pref"] = []string{"1"}
	}
	switch p.name {
	case applePrefix + "KIND", applePrefix + "MEMBER":
		p.name = strings.TrimPrefix(p.name, applePrefix)
	case "PHOTO", "LOGO", "SOUND", "KEY":
		p.remove("value", "uri")
		if p.remove("encoding", "b") || p.remove("encoding", "base64") {
			p.remove("value", "binary")
			data := strings.Join(strings.Fields(strings.ReplaceAll(p.value, `\n`, "")), "")
			p.value = "data:" + p.takeMediaType(data) + ";base64," + data
		}
	case "BDAY", "ANNIVERSARY", "DEATHDATE":
		if m := fullDate().FindStringSubmatch(p.value); m != nil && p.remove("x-apple-omit-year", m[1]) {
			p.value = "--" + m[2] + m[3]
		}
		p.remove("value", "date")
		p.value = dayOfYear().ReplaceAllString(fullDate().ReplaceAllString(p.value, "$1$2$3"), "--$1$2")
	case "REV":
		p.value = timestamp().ReplaceAllString(p.value, "$1$2${3}T$4$5${6}Z")
	case "GEO":
		p.value = position3().ReplaceAllString(p.value, "geo:$1,$2")
	}
	return p
}

// takeMediaType removes the TYPE that names the format of base64 data, and returns its media type.
func (p property) takeMediaType(data string) string {
	for _, t := range p.params["type"] {
		mediaType := strings.ToLower(t)
		if !strings.Contains(mediaType, "/") {
			mediaType = binaryTypes[p.name] + "/" + mediaType
		}
		if contextOfType[strings.ToLower(t)] == "" && dataURI().MatchString("data:"+mediaType+";base64,") {
			p.remove("type", t)
			return mediaType
		}
	}
	start, _ := base64.StdEncoding.DecodeString(data[:min(len(data), 64)]) // enough to tell the type
	mediaType, _, _ := strings.Cut(http.DetectContentType(start), ";")
	return mediaType
}

func toVersion3(p property) property {
	p = p.editable()
	if !p.isExtension() && p.remove("pref", "1") && !p.has("type", "pref") {
		p.addType("pref")
	}
	switch p.name {
	case "KIND", "MEMBER":
		p.name = applePrefix + p.name
	case "PHOTO", "LOGO", "SOUND", "KEY":
		if m := dataURI().FindStringSubmatch(p.value); m != nil {
			p.value, p.params["encoding"] = p.value[len(m[0]):], []string{"b"}
			p.remove("value", "uri")
			if subtype, usual := strings.CutPrefix(m[1], binaryTypes[p.name]+"/"); usual {
				p.addType(strings.ToUpper(subtype))
			} else if m[1] != "" {
				p.addType(m[1])
			}
		} else if p.params["encoding"] == nil && p.params["value"] == nil {
			p.params["value"] = []string{"uri"}
		}
	case "TEL":
		if number, isURI := strings.CutPrefix(p.value, "tel:"); isURI {
			p.remove("value", "uri")
			p.value = number
		}
	case "BDAY", "ANNIVERSARY", "DEATHDATE":
		if m := dayOfYear().FindStringSubmatch(p.value); m != nil {
			p.value, p.params["x-apple-omit-year"] = omittedYear+m[1]+m[2], []string{omittedYear}
		}
		p.value = fullDate().ReplaceAllString(p.value, "$1-$2-$3")
	case "REV":
		p.value = timestamp().ReplaceAllString(p.value, "$1-$2-${3}T$4:$5:${6}Z")
	case "GEO":
		p.value = position4().ReplaceAllString(p.value, "$1;$2")
	}
	return p
}
