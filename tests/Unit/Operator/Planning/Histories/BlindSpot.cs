// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>The histories after which nothing in the namespace of a superseded cluster shows that. The manual must list each.</summary>
internal enum BlindSpot
{
    SuccessorDeleted,
    ForcedElsewhere,
    RestoredUnderAnotherName,
    SourceReleased,
    EarlierOperator,
}
