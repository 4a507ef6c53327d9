import Schema

/// What `CREATE EXTENSION pg_cron` runs. The module `Cron` describes `job_progress`. Errors have pg_cron's texts and codes.
enum CronScript {
  private static let invoker = "LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp"
  private static let definer = invoker + " SECURITY DEFINER"
  private static let refused = "USING ERRCODE = 'XX000'"
  private static let isSuperuser = "EXISTS (SELECT FROM pg_roles WHERE rolname = caller AND rolsuper)"

  private static func required(_ names: String...) -> String {
    names.map { "IF \($0) IS NULL THEN RAISE '\($0) can not be NULL' \(refused); END IF;" }.joined(separator: " ")
  }

  static let text = """
    CREATE SCHEMA cron;
    CREATE SEQUENCE cron.jobid_seq CACHE 1;
    CREATE SEQUENCE cron.runid_seq CACHE 1;
    CREATE TABLE cron.job (
      jobid bigint DEFAULT nextval('cron.jobid_seq'), schedule text NOT NULL, command text NOT NULL,
      nodename text NOT NULL DEFAULT 'localhost', nodeport int NOT NULL DEFAULT coalesce(inet_server_port(), 0),
      database text NOT NULL DEFAULT current_database(), username text NOT NULL DEFAULT current_user,
      active boolean NOT NULL DEFAULT true, jobname text,
      PRIMARY KEY (jobid ASC), CONSTRAINT jobname_username_uniq UNIQUE (jobname, username));
    CREATE TABLE cron.job_run_details (
      jobid bigint, runid bigint DEFAULT nextval('cron.runid_seq'), job_pid int, database text, username text, command text,
      status text, return_message text, start_time timestamptz, end_time timestamptz, PRIMARY KEY (runid ASC))
      WITH (ttl_expiration_expression = 'coalesce(end_time, start_time) + interval ''7 days''', ttl_job_cron = '@hourly');
    CREATE TABLE cron.job_progress (
      jobid bigint, home text NOT NULL DEFAULT current_database(),
      due bigint NOT NULL DEFAULT floor(extract(epoch FROM clock_timestamp())),
      runid bigint, pid int, is_whole boolean, failures bigint NOT NULL DEFAULT 0, error text, PRIMARY KEY (jobid ASC));
    GRANT SELECT ON cron.job, cron.jobid_seq, cron.runid_seq TO public;
    GRANT SELECT, DELETE ON cron.job_run_details TO public;
    ALTER TABLE cron.job ENABLE ROW LEVEL SECURITY;
    ALTER TABLE cron.job_run_details ENABLE ROW LEVEL SECURITY;
    ALTER TABLE cron.job_progress ENABLE ROW LEVEL SECURITY;
    CREATE POLICY cron_job_policy ON cron.job USING (username = current_user);
    CREATE POLICY cron_job_run_details_policy ON cron.job_run_details USING (username = current_user);

    CREATE FUNCTION cron.job_cache_invalidate() RETURNS trigger \(definer) AS $$ BEGIN
      IF TG_RELID <> 'cron.job'::regclass THEN RAISE 'must be called as trigger of cron.job'; END IF;
      IF TG_OP <> 'DELETE' AND (NEW.jobid, NEW.schedule, NEW.active) IS DISTINCT FROM (OLD.jobid, OLD.schedule, OLD.active) THEN
        INSERT INTO cron.job_progress AS p (jobid, home)
        VALUES (NEW.jobid, CASE WHEN NEW.database = current_database() THEN NEW.database ELSE '' END)
        ON CONFLICT (jobid) DO UPDATE SET due = greatest(p.due, excluded.due), failures = 0, error = NULL;
      END IF;
      NOTIFY \(CronObjects.channel);
      RETURN NULL;
    END $$;
    CREATE TRIGGER cron_job_cache_invalidate AFTER INSERT OR UPDATE OR DELETE ON cron.job
      FOR EACH ROW EXECUTE FUNCTION cron.job_cache_invalidate();

    CREATE FUNCTION cron.check_job(caller text, schedule text, database text, username text, action text) RETURNS void \(invoker) AS $$
    DECLARE logs_in boolean := (SELECT rolcanlogin FROM pg_roles WHERE rolname = username);
    BEGIN
      PERFORM apus_next_run(schedule, now());
      IF username IS NOT NULL THEN
        IF NOT \(isSuperuser) THEN RAISE 'must be superuser to %', action \(refused); END IF;
        IF logs_in IS NULL THEN RAISE 'role "%" does not exist', username \(refused); END IF;
        IF NOT logs_in THEN RAISE 'role "%" can not log in', username \(refused); END IF;
      END IF;
      IF NOT has_database_privilege(coalesce(username, caller), database, 'CONNECT') THEN
        RAISE 'User % does not have CONNECT privilege on %', coalesce(username, caller), database \(refused);
      END IF;
    END $$;
    CREATE FUNCTION cron.store_job(caller text, job_name text, schedule text, command text, database text, username text, active boolean)
    RETURNS bigint \(invoker) AS $$
    DECLARE id bigint;
    BEGIN
      \(required("schedule", "command"))
      database := coalesce(database, current_database());
      PERFORM cron.check_job(caller, schedule, database, username, 'create a job for another role');
      INSERT INTO cron.job (jobname, schedule, command, database, username, active)
      VALUES (job_name, schedule, command, database, coalesce(username, caller), coalesce(active, true))
      ON CONFLICT ON CONSTRAINT jobname_username_uniq
      DO UPDATE SET schedule = excluded.schedule, command = excluded.command, database = excluded.database
      RETURNING jobid INTO id;
      UPDATE cron.job_progress SET home = current_database() WHERE jobid = id AND home = '';
      RETURN id;
    END $$;

    CREATE FUNCTION cron.schedule(schedule text, command text) RETURNS bigint STRICT \(definer) AS $$
    DECLARE caller text := apus_calling_role();
    BEGIN RETURN cron.store_job(caller, NULL, schedule, command, NULL, NULL, true); END $$;
    CREATE FUNCTION cron.schedule(job_name text, schedule text, command text) RETURNS bigint \(definer) AS $$
    DECLARE caller text := apus_calling_role();
    BEGIN \(required("job_name")) RETURN cron.store_job(caller, job_name, schedule, command, NULL, NULL, true); END $$;
    CREATE FUNCTION cron.schedule_in_database(
      job_name text, schedule text, command text, database text, username text DEFAULT NULL, active boolean DEFAULT true)
    RETURNS bigint \(definer) AS $$
    DECLARE caller text := apus_calling_role();
    BEGIN \(required("job_name")) RETURN cron.store_job(caller, job_name, schedule, command, database, username, active); END $$;
    CREATE FUNCTION cron.alter_job(
      job_id bigint, schedule text DEFAULT NULL, command text DEFAULT NULL, database text DEFAULT NULL, username text DEFAULT NULL,
      active boolean DEFAULT NULL)
    RETURNS void \(definer) AS $$
    DECLARE caller text := apus_calling_role();
    BEGIN
      \(required("job_id"))
      PERFORM cron.check_job(caller, schedule, database, username, 'alter username');
      IF num_nonnulls($2, $3, $4, $5, $6) = 0 THEN RAISE 'no updates specified' \(refused); END IF;
      UPDATE cron.job j SET schedule = coalesce($2, j.schedule), command = coalesce($3, j.command), database = coalesce($4, j.database),
        username = coalesce($5, j.username), active = coalesce($6, j.active)
      WHERE jobid = job_id AND (j.username = caller OR \(isSuperuser));
      IF NOT FOUND THEN RAISE 'Job % does not exist or you don''t own it', job_id \(refused); END IF;
    END $$;
    REVOKE ALL ON FUNCTION cron.schedule_in_database, cron.alter_job FROM public;

    CREATE FUNCTION cron.unschedule(job_id bigint) RETURNS boolean STRICT \(definer) AS $$
    DECLARE caller text := apus_calling_role(); job_owner text;
    BEGIN
      DELETE FROM cron.job WHERE jobid = job_id RETURNING username INTO job_owner;
      IF NOT FOUND THEN RAISE 'could not find valid entry for job %', job_id \(refused); END IF;
      IF job_owner = caller OR has_table_privilege(caller, 'cron.job', 'DELETE') THEN RETURN true; END IF;
      RAISE 'permission denied for table job' USING ERRCODE = '42501';
    END $$;
    CREATE FUNCTION cron.unschedule(job_name text) RETURNS boolean STRICT \(definer) AS $$
    DECLARE caller text := apus_calling_role();
    BEGIN
      DELETE FROM cron.job WHERE jobname = job_name AND username = caller;
      IF NOT FOUND THEN RAISE 'could not find valid entry for job %', quote_literal(job_name) \(refused); END IF;
      RETURN true;
    END $$
    """
}
