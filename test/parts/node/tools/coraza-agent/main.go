// An SPOP agent for tests that runs Coraza with the Core Rule Set. It has the configuration file, the message and the
// variables of Coraza SPOA. Usage: coraza-agent CONFIG [PORT]. It prints the loopback port that it listens on.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"strings"

	recommended "github.com/corazawaf/coraza-coreruleset/coraza/v3"
	crs "github.com/corazawaf/coraza-coreruleset/crs/v4"
	"github.com/corazawaf/coraza/v3"
	"github.com/corazawaf/coraza/v3/types"
	"github.com/dropmorepackets/haproxy-go/pkg/encoding"
	"github.com/dropmorepackets/haproxy-go/spop"
	"github.com/jcchavezs/mergefs"
	"gopkg.in/yaml.v3"
)

// The rule sets by application name.
type agent map[string]coraza.WAF

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func load(path string) agent {
	var config struct {
		Applications []struct{ Name, Directives string }
	}
	text, err := os.ReadFile(path)
	check(err)
	check(yaml.Unmarshal(text, &config))
	base := coraza.NewWAFConfig().WithRootFS(mergefs.Merge(crs.FS, recommended.FS))
	ruleSets := agent{}
	for _, each := range config.Applications {
		ruleSets[each.Name], err = coraza.NewWAF(base.WithDirectives(each.Directives))
		check(err)
	}
	return ruleSets
}

func readArguments(message *encoding.Message) map[string]string {
	arguments := map[string]string{}
	for {
		var entry encoding.KVEntry
		if !message.KV.Next(&entry) {
			return arguments
		}
		switch value := entry.Value().(type) {
		case nil:
		case []byte:
			arguments[string(entry.NameBytes())] = string(value)
		default:
			arguments[string(entry.NameBytes())] = fmt.Sprint(value)
		}
	}
}

func inspect(tx types.Transaction, request map[string]string) {
	tx.ProcessConnection(request["src-ip"], 0, request["dst-ip"], 0)
	target := request["path"]
	if query, found := request["query"]; found {
		target += "?" + query
	}
	tx.ProcessURI(target, request["method"], "HTTP/"+request["version"])
	for line := range strings.SplitSeq(request["headers"], "\r\n") {
		if name, value, found := strings.Cut(line, ": "); found {
			tx.AddRequestHeader(name, value)
		}
	}
	if tx.ProcessRequestHeaders() != nil {
		return
	}
	_, _, err := tx.WriteRequestBody([]byte(request["body"]))
	check(err)
	_, err = tx.ProcessRequestBody()
	check(err)
}

// Lists the rules that detected something, without those that only set up or add up the score.
func detections(tx types.Transaction) string {
	var ids []string
	for _, match := range tx.MatchedRules() {
		if id := match.Rule().ID(); match.Message() != "" && id >= 910000 && id < 949000 {
			ids = append(ids, strconv.Itoa(id))
		}
	}
	return strings.Join(ids, ",")
}

func (ruleSets agent) HandleSPOE(_ context.Context, ack *encoding.ActionWriter, message *encoding.Message) {
	const scope = encoding.VarScopeTransaction
	request := readArguments(message)
	waf, found := ruleSets[request["app"]]
	if !found {
		log.Panicf("no application is named %q", request["app"])
	}
	tx := waf.NewTransaction()
	defer tx.Close()
	inspect(tx, request)
	if ids := detections(tx); ids != "" && request["exportRuleIDs"] == "true" {
		check(ack.SetString(scope, "rule_ids", ids))
	}
	if verdict := tx.Interruption(); verdict != nil {
		check(ack.SetString(scope, "action", verdict.Action))
		check(ack.SetInt64(scope, "ruleid", int64(verdict.RuleID)))
	}
}

func main() {
	server := spop.Agent{Handler: load(os.Args[1])}
	port := "0"
	if len(os.Args) > 2 {
		port = os.Args[2]
	}
	listener, err := net.Listen("tcp", "127.0.0.1:"+port)
	check(err)
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	check(server.Serve(listener))
}
