// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Sessions;

/// <summary>
/// Client sessions and their stored responses (Raft thesis, section 6.3; RIFL, Lee et al., SOSP 2015). A request in a session takes effect
/// only once; retries return the stored response. Each response is stored in the same transaction as the effect of its request.
/// </summary>
/// <remarks>
/// <para>
/// Clients must open a session explicitly. If the first request created it, a retry of that request after the session had expired would
/// create it again and take effect twice.
/// </para>
/// <para>
/// The session clock is the latest timestamp of any command, so all members expire the same sessions at the same position in the log. If a
/// member's clock briefly jumps far ahead, some sessions expire early, and newer sessions do not expire until real time has caught up.
/// <see cref="CorrectClock"/> resets the clock if the session limit is reached as a result. No request takes effect twice in either case.
/// </para>
/// </remarks>
internal sealed class SessionTable(Overlay overlay, SessionState state, SessionLimits limits)
{
    /// <summary>
    /// The number of low-order counter bits in a session ID. The remaining bits contain the time at which the session was opened.
    /// </summary>
    private const int CounterBits = 14;

    /// <summary>
    /// The maximum value of the session clock: the end of the year 9999. The limit prevents overflows when times are added or converted to
    /// session IDs.
    /// </summary>
    private const long LatestUnixMs = 253_402_300_799_999;

    /// <summary>The timestamp that the proposer assigned to the current command.</summary>
    private long _commandUnixMs;

    /// <summary>The state as of the last applied command.</summary>
    public SessionState State { get; private set; } = state;

    /// <summary>Whether the response to a request is stored or has been acknowledged.</summary>
    public static bool HasCompleted(IStateReader reader, SessionStamp stamp) =>
        reader.TryGet(KeyLayout.SessionKey(stamp.Session), out var record) && SessionRecord.Parser.ParseFrom(record.Span) is var session
        && (stamp.Sequence <= session.Acknowledged || session.Responses.Any(response => response.Sequence == stamp.Sequence));

    /// <summary>Advances the session clock to the timestamp of the next command, and deletes expired sessions.</summary>
    public void AdvanceTo(long unixMs)
    {
        _commandUnixMs = unixMs;
        if (unixMs > State.ClockUnixMs)
            State = State with { ClockUnixMs = Math.Min(unixMs, LatestUnixMs) };
        if (State.ClockUnixMs >= State.NextExpiryUnixMs)
            DeleteExpired();
    }

    /// <summary>Opens a session.</summary>
    /// <remarks>
    /// The session ID starts with a timestamp, so a restored store does not reuse IDs of sessions that were opened after the backup.
    /// </remarks>
    public StoreResult<OpenSessionResponse> Open(OpenSessionRequest request, string user)
    {
        if (request.TtlMs < 0)
            return StoreError.InvalidTtl;
        if (State.Count >= limits.SessionsMax && _commandUnixMs > 0 && State.ClockUnixMs - _commandUnixMs >= limits.ClockLeadMaxMs)
            CorrectClock(_commandUnixMs);
        if (State.Count >= limits.SessionsMax)
            return StoreError.TooManySessions;
        var id = Math.Max(State.LastId + 1, (ulong)State.ClockUnixMs << CounterBits);
        State = State with { LastId = id, Count = State.Count + 1 };

        var ttl = request.TtlMs == 0 ? limits.DefaultTtlMs : Math.Clamp(request.TtlMs, limits.SmallestTtlMs, limits.LargestTtlMs);
        var session = new SessionRecord { TtlMs = ttl, LastUseUnixMs = State.ClockUnixMs, User = user };
        AddToExpiryIndex(id, session);
        Write(id, session);
        return new OpenSessionResponse { Session = id, TtlMs = ttl };
    }

    /// <summary>Extends the lifetime of a session and deletes acknowledged responses.</summary>
    public StoreResult<KeepAliveSessionResponse> KeepAlive(KeepAliveSessionRequest request, string user)
    {
        if (Find(request.Session) is not { } session)
            return StoreError.SessionNotFound;
        if (!TryClaim(session, user))
            return AuthError.PermissionDenied;
        Use(request.Session, session, request.Acknowledged);
        Write(request.Session, session);
        return new KeepAliveSessionResponse { TtlMs = session.TtlMs };
    }

    /// <summary>Deletes a session. Succeeds even if the session does not exist.</summary>
    public StoreResult<CloseSessionResponse> Close(CloseSessionRequest request, string user)
    {
        if (Read(request.Session) is { } session)
        {
            if (!TryClaim(session, user))
                return AuthError.PermissionDenied;
            overlay.Delete(KeyLayout.ExpiryKey(session.IndexedExpiryUnixMs, request.Session));
            Delete(request.Session, session);
        }

        return new CloseSessionResponse();
    }

    /// <summary>
    /// Executes a command, or returns the stored response if the command has already been executed. Store errors are recorded like any
    /// other response. Session errors are not recorded, because the command was not executed and the client can retry it.
    /// </summary>
    /// <param name="admit">Can reject a command before its execution. Like a session error, this error is not recorded.</param>
    public CommandResult ExecuteOnce(Command command, string user, Func<Command, StoreError?> admit, Func<Command, CommandResult> execute)
    {
        var stamp = command.Session;
        if (stamp.Session == 0 || stamp.Sequence == 0 || stamp.Acknowledged >= stamp.Sequence)
            return Reject(StoreError.InvalidStamp);
        if (Find(stamp.Session) is not { } session)
            return Reject(StoreError.SessionNotFound);
        if (!TryClaim(session, user))
            return Reject(AuthError.PermissionDenied);
        Use(stamp.Session, session, stamp.Acknowledged);
        var result = ExecuteOnce(command, session, admit, execute);
        Write(stamp.Session, session);
        return result;
    }

    private CommandResult ExecuteOnce(
        Command command, SessionRecord session, Func<Command, StoreError?> admit, Func<Command, CommandResult> execute)
    {
        var stamp = command.Session;
        if (stamp.Sequence <= session.Acknowledged)
            return Reject(StoreError.SequenceAcknowledged);
        foreach (var response in session.Responses)
        {
            if (response.Sequence == stamp.Sequence)
                return ReadResponse(command);
        }

        if (IsFull(session))
            return Reject(StoreError.TooManyResponses);
        if (admit(command) is { } rejection)
            return Reject(rejection);

        var result = execute(command);
        StoreResponse(command, session, result);
        return result;
    }

    private CommandResult ReadResponse(Command command)
    {
        var stamp = command.Session;
        if (!overlay.TryGet(KeyLayout.ResponseKey(stamp.Session, stamp.Sequence), out var encoded))
            throw new InvalidDataException($"The response to request {stamp.Sequence} of session {stamp.Session} is missing.");
        return StoredResponse.Decode(encoded.Span, command.OperationCase);
    }

    private void StoreResponse(Command command, SessionRecord session, CommandResult result)
    {
        var encoded = StoredResponse.Encode(result, command, limits.ResponseBytesMax);
        overlay.Put(KeyLayout.ResponseKey(command.Session.Session, command.Session.Sequence), encoded);
        session.Responses.Add(new ResponseRecordSize { Sequence = command.Session.Sequence, Bytes = (uint)encoded.Length });
        State = State with { ResponseBytes = State.ResponseBytes + encoded.Length };
    }

    private bool IsFull(SessionRecord session) =>
        session.Responses.Count >= limits.ResponsesMax
        || session.Responses.Sum(static response => response.Bytes) >= limits.SessionBytesMax
        || State.ResponseBytes >= limits.TotalBytesMax;

    private void Use(ulong id, SessionRecord session, ulong acknowledged)
    {
        session.LastUseUnixMs = State.ClockUnixMs;
        if (acknowledged <= session.Acknowledged)
            return;
        session.Acknowledged = acknowledged;
        for (var i = session.Responses.Count - 1; i >= 0; i--)
        {
            if (session.Responses[i].Sequence > acknowledged)
                continue;
            DeleteResponse(id, session.Responses[i]);
            session.Responses.RemoveAt(i);
        }
    }

    /// <summary>
    /// Processes the due entries in the expiry index: deletes expired sessions, and reindexes sessions that have been used in the meantime.
    /// </summary>
    private void DeleteExpired()
    {
        var (due, next) = ReadExpiryIndex(State.ClockUnixMs, limits.ExpiriesPerCommand);
        State = State with { NextExpiryUnixMs = next };
        foreach (var (unixMs, id) in due)
        {
            overlay.Delete(KeyLayout.ExpiryKey(unixMs, id));
            var session = ReadIndexed(id);
            if (HasExpired(session))
            {
                Delete(id, session);
            }
            else
            {
                AddToExpiryIndex(id, session);
                Write(id, session);
            }
        }
    }

    /// <summary>Moves the session clock back after a member's clock has pushed it far into the future.</summary>
    /// <remarks>
    /// The last-use times are meaningless after such a jump, so each live session gets its full TTL again. Expired sessions are deleted,
    /// because their clients may already have seen the expiry and retried their requests in another session.
    /// </remarks>
    private void CorrectClock(long unixMs)
    {
        var (all, _) = ReadExpiryIndex(until: long.MaxValue, max: int.MaxValue);
        var remaining = new List<(ulong Id, SessionRecord Session)>();
        foreach (var (indexedUnixMs, id) in all)
        {
            overlay.Delete(KeyLayout.ExpiryKey(indexedUnixMs, id));
            var session = ReadIndexed(id);
            if (HasExpired(session))
                Delete(id, session);
            else
                remaining.Add((id, session));
        }

        State = State with { ClockUnixMs = unixMs, NextExpiryUnixMs = long.MaxValue };
        foreach (var (id, session) in remaining)
        {
            session.LastUseUnixMs = unixMs;
            AddToExpiryIndex(id, session);
            Write(id, session);
        }
    }

    /// <summary>
    /// Reads at most the given number of expiry index entries, up to the given time. Also returns the time of the next entry.
    /// </summary>
    private (List<(long UnixMs, ulong Id)> Entries, long Next) ReadExpiryIndex(long until, int max)
    {
        var entries = new List<(long, ulong)>();
        using var cursor = overlay.OpenCursor(KeyLayout.EndOf(KeyLayout.Expiries));

        // Seek to the earliest live entry. Seeking to the start of the keyspace would make the cursor iterate over deleted entries.
        for (var hasCurrent = cursor.SeekAtOrAfter(KeyLayout.ExpiryKey(State.NextExpiryUnixMs, 0));
            hasCurrent && cursor.Key[0] == KeyLayout.Expiries;
            hasCurrent = cursor.MoveNext())
        {
            var entry = KeyLayout.ExpiryOf(cursor.Key);
            if (entry.UnixMs > until || entries.Count == max)
                return (entries, entry.UnixMs);
            entries.Add(entry);
        }

        return (entries, long.MaxValue);
    }

    private void AddToExpiryIndex(ulong id, SessionRecord session)
    {
        session.IndexedExpiryUnixMs = ExpiryOf(session);
        overlay.Put(KeyLayout.ExpiryKey(session.IndexedExpiryUnixMs, id), ReadOnlyMemory<byte>.Empty);
        if (session.IndexedExpiryUnixMs < State.NextExpiryUnixMs)
            State = State with { NextExpiryUnixMs = session.IndexedExpiryUnixMs };
    }

    private void Delete(ulong id, SessionRecord session)
    {
        foreach (var response in session.Responses)
            DeleteResponse(id, response);
        overlay.Delete(KeyLayout.SessionKey(id));
        State = State with { Count = State.Count - 1 };
    }

    private void DeleteResponse(ulong id, ResponseRecordSize response)
    {
        overlay.Delete(KeyLayout.ResponseKey(id, response.Sequence));
        State = State with { ResponseBytes = State.ResponseBytes - response.Bytes };
    }

    /// <summary>Assigns the session to the user if it has no owner. Returns false if another user owns the session.</summary>
    private static bool TryClaim(SessionRecord session, string user)
    {
        if (session.User.Length == 0)
            session.User = user;
        return user.Length == 0 || session.User == user;
    }

    /// <summary>Returns a session, or null if it does not exist or has expired.</summary>
    private SessionRecord? Find(ulong id) => Read(id) is { } session && !HasExpired(session) ? session : null;

    private SessionRecord? Read(ulong id) =>
        overlay.TryGet(KeyLayout.SessionKey(id), out var record) ? SessionRecord.Parser.ParseFrom(record.Span) : null;

    private SessionRecord ReadIndexed(ulong id) =>
        Read(id) ?? throw new InvalidDataException($"The expiry index contains session {id}, which does not exist.");

    private void Write(ulong id, SessionRecord session) => overlay.Put(KeyLayout.SessionKey(id), session.ToByteArray());

    private bool HasExpired(SessionRecord session) => State.ClockUnixMs >= ExpiryOf(session);

    private static long ExpiryOf(SessionRecord session) => session.LastUseUnixMs + session.TtlMs;

    private static CommandResult Reject(StoreError error) => new(null, error);
}
