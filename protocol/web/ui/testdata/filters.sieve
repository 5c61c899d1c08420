# Made by the mail page. Once this text is changed, the page shows it as a script and no longer as filters.
require ["body", "comparator-i;unicode-casemap", "copy", "fileinto", "imap4flags", "include", "mailbox", "mailboxid", "reject"];
require ["comparator-i;ascii-numeric", "relational", "spamtest"];

# filter: {"id":"1","name":"off","on":false,"match":"always","conditions":[],"actions":[{"verb":"discard","value":""}],"stop":true,"spam":false}

# filter: {"id":"2","name":"begins","on":true,"match":"all","conditions":[{"field":"subject","relation":"begins","value":"*\"\\ đơn"}],"actions":[{"verb":"move","value":"A/B","mailboxId":"Mffff"},{"verb":"read","value":""}],"stop":true,"spam":false}
# rule:[begins]
if allof (spamtest :value "lt" :comparator "i;ascii-numeric" "6",
          allof (header :comparator "i;unicode-casemap" :matches "subject" "\\*\"\\\\ đơn*")) {
  addflag "\\Seen";
  fileinto :create :mailboxid "Mffff" "A/B";
  stop;
}

# filter: {"id":"3","name":"ends","on":true,"match":"any","conditions":[{"field":"from","relation":"ends","value":"@shop.test"},{"field":"from","relation":"contains","value":"Quý Thuý hoàn của Hòa"}],"actions":[{"verb":"reject","value":"no"}],"stop":true,"spam":false}
# rule:[ends]
if allof (spamtest :value "lt" :comparator "i;ascii-numeric" "6",
          anyof (address :comparator "i;unicode-casemap" :matches "from" "*@shop.test",
          header :comparator "i;unicode-casemap" :contains "from" ["Quý Thuý hoàn của Hòa", "Quý Thúy hoàn của Hòa", "Quý Thuý hoàn của Hoà"])) {
  reject "no";
  stop;
}

# filter: {"id":"4","name":"is","on":true,"match":"all","conditions":[{"field":"to","relation":"is","value":"a@far.test"}],"actions":[{"verb":"forward","value":"b@far.test"},{"verb":"redirect","value":"c@far.test"}],"stop":true,"spam":false}
# rule:[is]
if allof (spamtest :value "lt" :comparator "i;ascii-numeric" "6",
          allof (address :comparator "i;unicode-casemap" :is ["to", "cc"] "a@far.test")) {
  redirect :copy "b@far.test";
  redirect "c@far.test";
  stop;
}

# filter: {"id":"5","name":"list","on":true,"match":"all","conditions":[{"field":"list","relation":"contains","value":"news"}],"actions":[{"verb":"discard","value":""}],"stop":true,"spam":true}
# rule:[list]
if allof (header :comparator "i;unicode-casemap" :contains "list-id" "news") {
  discard;
  stop;
}

# filter: {"id":"6","name":"lacks","on":true,"match":"all","conditions":[{"field":"header","relation":"is","value":"yes","header":"X-Shop"},{"field":"body","relation":"lacks","value":"secret"},{"field":"subject","relation":"isNot","value":"x"},{"field":"size","relation":"under","value":"1"}],"actions":[{"verb":"star","value":""}],"stop":true,"spam":false}
# rule:[lacks]
if allof (spamtest :value "lt" :comparator "i;ascii-numeric" "6",
          allof (header :comparator "i;unicode-casemap" :is "X-Shop" "yes",
          not body :comparator "i;unicode-casemap" :contains :text "secret",
          not header :comparator "i;unicode-casemap" :is "subject" "x",
          size :under 1024K)) {
  addflag "\\Flagged";
  stop;
}

# filter: {"id":"7","name":"large","on":true,"match":"all","conditions":[{"field":"size","relation":"over","value":"0.01"}],"actions":[{"verb":"copy","value":"Large"}],"stop":false,"spam":false}
# rule:[large]
if allof (spamtest :value "lt" :comparator "i;ascii-numeric" "6",
          allof (size :over 10K)) {
  fileinto :copy :create "Large";
}

# next: "mine"
include :personal :optional "mine";
