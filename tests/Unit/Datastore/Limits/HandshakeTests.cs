// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Connections;
using Raft.Server.Connections.Accepting;

namespace Raft.Limits.Tests;

/// <summary>Tests how handshakes share a single turn.</summary>
public sealed class HandshakeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly HandshakeTurns _turns = new(TestLimits.Create());

    [Fact]
    public async Task A_client_that_is_silent_or_slow_holds_no_turn_and_times_out()
    {
        var (silent, slow, quick) = (Connect(), Connect(), Connect());
        var waits = new List<Task> { silent.ReadAsync() };
        await slow.SendAsync();
        await slow.ReadAsync();
        waits.Add(slow.ReadAsync());

        await quick.SendAsync();
        await quick.ReadAsync();

        _time.Advance(HandshakeInput.ClientTimeMax);
        foreach (var wait in waits)
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
    }

    [Fact]
    public async Task The_wait_for_a_turn_has_no_timeout_and_a_handshake_that_has_begun_goes_first()
    {
        var (begun, holder, fresh) = (Connect(), Connect(), Connect());
        await begun.SendAsync();
        await begun.ReadAsync();
        var continuing = begun.ReadAsync();
        await holder.SendAsync();
        await holder.ReadAsync();
        await fresh.SendAsync();
        var starting = fresh.ReadAsync();
        await begun.SendAsync();
        _time.Advance(2 * HandshakeInput.ClientTimeMax);

        holder.Input.EndHandshake();
        await continuing;
        Assert.False(starting.IsCompleted);
        begun.Input.EndHandshake();
        await starting;
    }

    [Fact]
    public async Task No_handshake_begins_for_a_client_that_has_left_while_it_waited()
    {
        var (holder, leaving) = (Connect(), Connect());
        await holder.SendAsync();
        await holder.ReadAsync();
        await leaving.SendAsync();
        var starting = leaving.ReadAsync();

        await leaving.Output.CompleteAsync();
        holder.Input.EndHandshake();

        await Assert.ThrowsAsync<OperationCanceledException>(() => starting);
    }

    private Connection Connect() => new(_turns, _time);

    /// <summary>Its pipe runs readers at once, so a client is in the queue when it has sent its bytes.</summary>
    private sealed class Connection : IDuplexPipe
    {
        private readonly Pipe _pipe = new(new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));

        public Connection(HandshakeTurns turns, TimeProvider time) => Input = new(this, turns, time, CancellationToken.None);

        public HandshakeInput Input { get; }

        public PipeWriter Output => _pipe.Writer;

        PipeReader IDuplexPipe.Input => _pipe.Reader;

        public Task<FlushResult> SendAsync() => Task.Run(async () => await Output.WriteAsync(new byte[1]));

        /// <summary>Runs without the test's synchronization context, as in the server.</summary>
        public async Task ReadAsync()
        {
            SynchronizationContext.SetSynchronizationContext(null);
            Input.AdvanceTo((await Input.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30))).Buffer.End);
        }
    }
}
