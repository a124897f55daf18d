/* idle.ld - make idle-code writes this; see layout.ld. */
*(.text.add_monitor .text.addr_each .text.addr_from_message
.text.agent_container_uses .text.agent_count .text.agent_deadline
.text.agent_gate_changed .text.agent_list_programs .text.agent_next
.text.agent_ports .text.agent_proxy .text.alive_deadline .text.alive_extra_ms
.text.alive_step .text.allocator_begin .text.allocator_end
.text.allocator_is_due .text.allocator_may_grow .text.allocator_networks
.text.allocator_nodes .text.allocator_services .text.annex_count_port
.text.annex_of .text.annex_read .text.annex_sweep .text.arena_alloc
.text.arena_array .text.arena_dup .text.arena_extend .text.arena_fini
.text.arena_grow .text.arena_init .text.arena_printf .text.arena_strdup
.text.arena_vprintf .text.arena_wipe .text.ask .text.asker_deadline
.text.asker_may_ask .text.attach_deadline .text.attach_step .text.awaits_disk
.text.beat .text.buf_clear .text.buf_cstr .text.buf_fini .text.buf_put
.text.buf_room .text.by_key .text.ca_step .text.callers_read
.text.calls_former_address .text.candidate_deadline .text.candidate_step
.text.cdi_stamp .text.cdi_watch_check .text.cgroup_is_v2 .text.cgroup_read
.text.change_apply_committed .text.change_deadline .text.change_internal
.text.change_send_calls .text.check_conntrack .text.checks_are_urgent
.text.checks_deadline .text.checks_hurry .text.checks_make_report
.text.checks_step .text.checks_take_result .text.claim_deadline
.text.claim_is_clone .text.claim_is_in_doubt .text.claim_is_quiet
.text.claim_lets_lead .text.claim_step .text.clock_mono_ms .text.clock_now
.text.clock_thread_us .text.clock_wall_ns .text.clocks_deadline
.text.clocks_step .text.cluster_read_gossip .text.configured_root
.text.consensus_deadline .text.consensus_full_step .text.consensus_gone_step
.text.consensus_join_step .text.consensus_leader .text.consensus_reads
.text.consensus_send .text.consensus_stop_step .text.consensus_tick
.text.container_is_running .text.container_state .text.container_step
.text.content_sweep .text.controllers_are_due_at .text.controllers_deadline
.text.controllers_has_encrypted .text.controllers_next_zone
.text.controllers_step .text.controllers_usage .text.controllers_volume_orders
.text.copy_field .text.copy_pointers .text.count_rule .text.deadline
.text.dial_deadline .text.dial_node .text.dial_tick .text.digest_of_users
.text.disk_deadline .text.disk_flush .text.disk_is_short .text.disk_level_next
.text.disk_percent_used .text.disk_probe_deadline .text.disk_probe_fault
.text.disk_probe_step .text.disk_probe_take_result .text.dispatch_deadline
.text.dispatch_has_tx .text.dispatch_step .text.dispatch_update_leadership
.text.dispatcher_deadline .text.dispatcher_drain_deadline
.text.dispatcher_drain_tick .text.dispatcher_has_tx .text.dispatcher_net_send
.text.dispatcher_net_sent .text.dispatcher_next .text.dispatcher_out_tick
.text.dispatcher_tick .text.doctor_check_cgroups_writable
.text.doctor_check_deadline .text.doctor_check_firewall
.text.doctor_check_sysctls .text.doctor_check_tick .text.doctor_deadline
.text.doctor_read_line .text.doctor_routine .text.doctor_stopped_processes
.text.doctor_tick .text.doctor_try_runtime .text.drop_dead .text.drop_lost
.text.echo_conclude .text.echo_step .text.edits_end .text.edits_init
.text.effect_add .text.effect_release_orders .text.effect_step_begin
.text.egress_missing_ports .text.egress_make_timeouts .text.egress_repair_docker
.text.egress_repair .text.end .text.enforcer_nodes .text.enforcer_remark
.text.entries_read .text.err_set .text.err_wrap .text.esp_deadline
.text.esp_read .text.esp_step .text.evidence_age_ms .text.evidence_due_ms
.text.evidence_timeout_ms .text.evidence_record .text.fact_compare_keys
.text.fact_init .text.fact_same_value .text.facts_add .text.facts_sort
.text.fdb_each .text.fdb_from_message .text.feature_deadline .text.feature_index
.text.feature_reports .text.feature_state .text.feature_step_all
.text.feature_take_report .text.features_deadline .text.features_leave_step
.text.features_report .text.features_step .text.features_take_event
.text.features_take_report .text.feed_step .text.field_is_zero .text.field_size
.text.find_dockers .text.find_proxy .text.first_deadline .text.first_tick
.text.follow_retry .text.foreign_has_docker .text.forget_clones
.text.forward_deadline .text.forward_step .text.free_orders .text.fs_closep
.text.fs_exists .text.fs_is_empty .text.fs_open_dir .text.fs_path .text.fs_read
.text.fs_read_fd .text.gate_retry .text.get_ip .text.get_link .text.got_chain
.text.got_element .text.got_elements .text.got_generation .text.got_rule
.text.has_legacy .text.has_ports .text.hold_is_on .text.homes_deadline
.text.homes_finish .text.homes_step .text.homes_view_end .text.homes_view_init
.text.host_cpu_ns .text.host_disk_space .text.host_runtime_now
.text.host_usage_disk .text.host_usage_memory_is_short .text.identity_deadline
.text.identity_self_tx .text.identity_tick .text.image_gc_goal
.text.image_limits_parse .text.image_share_identity .text.inbox_copy_event
.text.inbox_free .text.inbox_move .text.inbox_put .text.inbox_take
.text.ip_is_v4 .text.ip_parse .text.ip_v4 .text.is_plugged .text.is_stopped
.text.is_traced .text.job_new .text.join_deadline .text.join_tick
.text.journal_deadline .text.journal_step .text.keep .text.keep_chain
.text.keep_link .text.keep_lock .text.keeper_deadline .text.keeper_step
.text.kept_is_unknown .text.knock_end .text.knock_wait .text.kvs_get
.text.last_sync_deadline .text.last_sync_step .text.lb_has_changed .text.lb_keep
.text.lb_nft_read .text.lb_read .text.lb_reading_build .text.lb_reading_free
.text.lb_reading_new .text.lb_table_clear .text.lb_table_take_chains
.text.lease_deadline .text.lease_of .text.lease_report .text.lease_step
.text.lease_take_facts .text.leave_deadline .text.ledger_step_end
.text.life_deadline .text.life_is_unwanted .text.lineages_deadline
.text.lineages_fill_job .text.lineages_step .text.link_each .text.link_find
.text.link_from_message .text.link_get .text.list_files .text.list_flaws
.text.lists_deadline .text.lists_step .text.local_task_is_live .text.lock_code
.text.log_counts .text.log_tidy_measured .text.logs_deadline .text.logs_tick
.text.look .text.mac_of .text.mailbox_lock .text.mailbox_take
.text.mailbox_unlock .text.map_del .text.map_fini .text.map_get .text.map_init
.text.map_put .text.measure_load .text.measure_services .text.mem_free
.text.mem_freep .text.mem_grow .text.mem_new .text.mem_new_array
.text.mem_resize .text.mem_trim_code .text.mem_wipe .text.member_force_step
.text.member_leave_step .text.member_update_leadership .text.memory_used
.text.merge .text.mirrors_deadline .text.mirrors_report .text.mirrors_step
.text.model_copy .text.model_dup .text.model_pack .text.monitor_drain
.text.monitor_fd .text.neigh_each .text.neigh_from_message .text.netns_do
.text.netns_each .text.netns_is .text.netns_of .text.netns_open
.text.network_cache_deadline .text.network_cache_step .text.network_deadline
.text.network_generation .text.network_is_known .text.network_refused_ports
.text.network_step .text.nft_chain_from_message .text.nft_chain_is
.text.nft_count_rules .text.nft_each_chain .text.nft_each_element
.text.nft_each_rule .text.nft_family .text.nft_freep .text.nft_generation
.text.nft_read_rule .text.nft_table_exists .text.nft_vxlan_read .text.nl_attr
.text.nl_attr_in .text.nl_begin .text.nl_close .text.nl_closep .text.nl_dump
.text.nl_dump_ip .text.nl_extra .text.nl_fits .text.nl_get_be16
.text.nl_get_be32 .text.nl_get_ip .text.nl_get_str .text.nl_get_u32
.text.nl_get_u8 .text.nl_ip_family .text.nl_ip_from .text.nl_ip_is_none
.text.nl_ip_v4 .text.nl_net_set .text.nl_open .text.nl_open_in .text.nl_put_str
.text.nl_put_u32 .text.nl_read_ack .text.nl_receive .text.nl_room_begin
.text.nl_send .text.nl_type .text.node_container_uses .text.node_deadline
.text.node_next .text.node_step .text.note .text.note_modulus
.text.note_needless .text.notify_deadline .text.notify_step .text.number
.text.object_type_exists .text.object_unref .text.on_measure .text.on_period
.text.on_routine .text.on_timer .text.on_turn .text.on_wake .text.open_here
.text.order .text.out_begin .text.outside_close .text.overview_deadline
.text.overview_step .text.own_manager_addr .text.pack_struct
.text.parts_deadline .text.parts_step .text.pass_on .text.path_of
.text.peers_with .text.plan_finish .text.plan_init .text.plan_is_full
.text.plan_size .text.plan_step .text.port_mac_each .text.ports_choose
.text.proxy_deadline .text.proxy_step .text.put .text.raft_answer_next
.text.raft_commit .text.raft_deadline .text.raft_election_tick .text.raft_extend
.text.raft_forget_removed .text.raft_is_ready .text.raft_is_voter
.text.raft_leader .text.raft_log_last .text.raft_members
.text.raft_members_voters .text.raft_msg_next .text.raft_quorum
.text.raft_quorum_of .text.raft_read_begin .text.raft_read_failed
.text.raft_read_next .text.raft_replicate_next .text.raft_replicate_tick
.text.raft_role .text.raft_step .text.raft_transfer_next
.text.raft_transfer_tick .text.raft_write_next .text.read_addr .text.read_annex
.text.read_cpu .text.read_device .text.read_family .text.read_files
.text.read_kernel .text.read_memory .text.read_number .text.read_of
.text.read_one .text.read_percent .text.read_plug .text.read_route
.text.read_table .text.read_text .text.read_value .text.reaper_networks
.text.receipt_prune .text.receipt_wait_ms .text.reconciler_deadline
.text.reconciler_failures .text.reconciler_found .text.reconciler_generation
.text.reconciler_next .text.rejoin_deadline .text.rejoin_tick
.text.renew_deadline .text.renew_tick .text.replace_tx .text.report_changed
.text.report_is_valid .text.resolvers_read .text.rest_after .text.rest_before
.text.restore_deadline .text.restore_step .text.resume_step
.text.rivals_deadline .text.rivals_step .text.roles_addr .text.roles_deadline
.text.roles_step .text.roles_tx .text.rollouts_deadline .text.rotate_at_ns
.text.route_each .text.route_from_message .text.routine_start .text.rpc_deadline
.text.rpc_tick .text.rules_read .text.run .text.run_due_ms
.text.runs_clock_was_set .text.sched_nodes_get .text.scheduler_is_due
.text.see_addr .text.see_chain .text.see_element .text.see_link .text.seen
.text.send_errands .text.senders_read .text.session_deadline
.text.session_disk_used .text.session_has_set .text.session_id
.text.session_is_open .text.session_report .text.session_send_reports
.text.session_step .text.set_sysctls .text.signals_reset
.text.signals_start_thread .text.snapshot_tick .text.space_find
.text.space_level .text.space_measured .text.space_open .text.space_read
.text.space_step .text.spaces_each .text.spawn .text.spawn_wait
.text.standalone_is .text.standalone_wanted .text.start .text.start_replace_node
.text.state_all .text.state_at .text.state_cluster .text.state_count
.text.state_end .text.state_get .text.step .text.str_empty .text.str_eq
.text.str_or .text.str_starts .text.str_to_u64 .text.str_utf8_whole
.text.supply_deadline .text.supply_fetch_step .text.supply_pull_step
.text.supply_step .text.sysctl_set .text.table_found .text.take_facts
.text.take_found .text.task_name .text.task_state_ended .text.tasks_read
.text.topics_changed .text.topics_have_reports .text.topics_order_images
.text.topics_order_volumes .text.topics_put_reports .text.transfers_deadline
.text.transfers_report .text.transfers_step .text.underlay_measure
.text.unnamed_rescue .text.update_at_ms .text.upkeep_step
.text.usage_history_add .text.usage_history_is_due .text.usage_read
.text.view_changed .text.view_drop_left .text.view_generation
.text.view_mesh .text.view_names .text.view_of .text.view_peers .text.view_sweep
.text.view_vxlan_port .text.visits_check .text.volume_jobs_start
.text.volume_report_tidy .text.volumes_deadline .text.volumes_level_next
.text.volumes_report .text.volumes_step .text.volumes_take_result .text.wait_for
.text.walk_addr .text.walk_fdb .text.walk_link .text.walk_neigh .text.walk_one
.text.walk_route .text.watch .text.watch_deadline .text.watch_tick
.text.with_refused_ports .text.words_of_paths .text.work_deadline
.text.work_drain .text.work_has_statuses .text.work_is_in_cluster
.text.work_send_ports .text.work_tick .text.write_counts
.text.writers_pass_lease .text.zones_next_wanted)
