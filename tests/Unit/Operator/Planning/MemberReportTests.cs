// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

public sealed class MemberReportTests
{
    [Fact]
    public void Parses_alarms_and_their_member_IDs()
    {
        var report = new MemberReport(
            Leader: null, Term: 1, CommitIndex: 9, AppliedIndex: 9, Errors: ["memberID:17 alarm:CORRUPT ", "alarm:CORRUPT ", "memberID:5 alarm:NOSPACE "]);

        Assert.Equal([new MemberId(17), null], report.CorruptMembers);
        Assert.True(report.HasNoSpaceAlarm);
    }

    [Fact]
    public void A_member_without_errors_has_no_alarms()
    {
        var report = new MemberReport(Leader: null, Term: 1, CommitIndex: 9, AppliedIndex: 9);

        Assert.Empty(report.CorruptMembers);
        Assert.False(report.HasNoSpaceAlarm);
    }
}
