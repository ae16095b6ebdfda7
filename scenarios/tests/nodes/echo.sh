# An echo that never says `done`.
while read -r line; do
  printf '%s\n' "$line" | sed -E 's/"dest":/"to":/; s/"src":/"dest":/; s/"to":/"src":/; s/"msg_id"/"in_reply_to"/; s/"type":"([a-z]+)"/"type":"\1_ok"/'
done
