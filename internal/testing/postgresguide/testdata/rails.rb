# rails.rb ADDRESS serves a Rails application with the guide's triggerd.rb.
require "rails"
require "action_controller/railtie"
require "active_record/railtie"
require "webrick"

class Kanban < Rails::Application
  config.load_defaults 6.1
  config.eager_load = false
  config.hosts.clear
  config.logger = Logger.new($stderr)
  config.secret_key_base = "only for tests"
end
Kanban.initialize!
ActiveRecord::Base.pluralize_table_names = false

class Board < ActiveRecord::Base; end

class List < ActiveRecord::Base
  belongs_to :board
end

class Task < ActiveRecord::Base; end

class Comment < ActiveRecord::Base; end

require_relative "triggerd"

class TriggerdController
  private

  def write(work)
    return create_card(work["tenant"], work["args"]) if work["action"]

    Task.find(work["key"]).update!(list_id: work["move"]) if work["move"]
    Comment.create!(task_id: work["key"], body: work["comment"]["text"]) if work["comment"]
  end

  def create_card(team, args)
    if List.joins(:board).exists?(id: args["list"], board: { team_id: team })
      Task.create!(list_id: args["list"], title: args["title"])
    else
      ActiveRecord::Base.connection.execute("select triggerd.decline('the team has no such list')")
    end
  end
end

User = Struct.new(:id)

class MovesController < ActionController::API
  def create
    params[:lists].split(",").each do |list|
      acting_as(User.new(request.headers["X-User"])) { Task.find(params[:task]).update!(list_id: list) }
    end
    head :ok
  end
end

Kanban.routes.draw do
  post "triggerd", to: "triggerd#create"
  post "moves", to: "moves#create"
end

host, port = ARGV.fetch(0).split(":")
Rack::Handler::WEBrick.run(Rails.application, Host: host, Port: port)
