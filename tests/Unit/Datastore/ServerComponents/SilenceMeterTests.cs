// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Connections;

namespace Raft.ServerComponents.Tests;

/// <summary>Each case describes the kernel's state as a function of the time, in seconds.</summary>
public sealed class SilenceMeterTests
{
    [Fact]
    public void Data_that_is_retransmitted_in_vain_is_a_silence() =>
        Assert.Equal(20, FindSilence(now => State(probes: 0, unacknowledged: 1, sinceSent: 0, sinceAcknowledged: now + 1)));

    [Fact]
    public void The_idle_time_before_the_data_does_not_count() =>
        Assert.Equal(
            120, FindSilence(now => State(probes: 0, unacknowledged: now < 100 ? 0 : 1, sinceSent: 0, sinceAcknowledged: now + 1)));

    [Fact]
    public void A_connection_that_always_has_data_in_flight_stays() =>
        Assert.Null(FindSilence(_ => State(probes: 0, unacknowledged: 50, sinceSent: 0, sinceAcknowledged: 1)));

    [Fact]
    public void A_full_window_that_is_rarely_probed_stays() =>
        Assert.Null(FindSilence(now => State(probes: 0, unacknowledged: 0, sinceSent: now, sinceAcknowledged: now % 120)));

    [Fact]
    public void A_receiver_that_responds_to_rare_retransmissions_without_accepting_them_stays() =>
        Assert.Null(FindSilence(now => State(probes: 0, unacknowledged: 5, sinceSent: now % 120, sinceAcknowledged: now % 120)));

    [Fact]
    public void A_rare_probe_must_be_lost_twice() =>
        Assert.Equal(240, FindSilence(now => State(probes: now / 120, unacknowledged: 0, sinceSent: now + 1, sinceAcknowledged: now)));

    private static TcpState State(int probes, int unacknowledged, int sinceSent, int sinceAcknowledged) =>
        new(probes, (uint)unacknowledged, TimeSpan.FromSeconds(sinceSent), TimeSpan.FromSeconds(sinceAcknowledged));

    private static int? FindSilence(Func<int, TcpState> stateAt)
    {
        var meter = new SilenceMeter();
        for (var now = 0; now < 600; now += 5)
        {
            if (meter.Add(stateAt(now), TimeSpan.FromSeconds(now)) >= TimeSpan.FromSeconds(20))
                return now;
        }

        return null;
    }
}
