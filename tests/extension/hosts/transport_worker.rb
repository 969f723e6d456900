# A worker in Ruby, see kills.py.
#
#     transport_worker.rb EXTENSION DATABASE NAME LEASE

require "json"
require "sqlite3"

extension, path, name, lease = ARGV

DB = SQLite3::Database.new(path)
DB.busy_timeout = 60_000
DB.enable_load_extension(true)
DB.load_extension(extension)

def ask(expression, *values)
  DB.execute("SELECT #{expression}", values).first.first
end

watcher = ask("honker_update_watcher_open(?, NULL)", path)
loop do
  claimed = DB.execute("SELECT * FROM skein_claim_messages(?, 1, ?)", [name, { visibility_s: lease.to_f }.to_json])
  if claimed.empty?
    wait = ask("skein_next_claim_in()")
    ask("honker_update_watcher_wait(?, ?)", watcher, (wait * 1000).round + 1)
  end
  claimed.each do |token, group, seq, payload|
    left = payload.to_i
    sleep 0.005
    DB.execute("BEGIN IMMEDIATE")
    is_ours = ask("skein_ack_message(?)", token) == 1
    ask("skein_publish_message(?, ?)", group, (left - 1).to_s) if is_ours && left.positive?
    DB.execute("COMMIT")
    puts "#{is_ours ? 'done' : 'stale'} #{seq}"
    $stdout.flush
  end
end
