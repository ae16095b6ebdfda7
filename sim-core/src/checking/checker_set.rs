//! The checkers of one run as one value, so that an entry takes one call for all of them.

use crate::checking::checker::{Checker, Class, Property, Witness};
use crate::checking::history::Entry;

/// Violations, each with the number of its property.
pub type Found = Vec<(usize, Witness)>;

/// Properties with their checkers, numbered from 0. A list of properties is one; so is a [`Chain`].
pub trait CheckerSet<Q, I>: Send {
    /// Shows an entry to all checkers in their order, and adds what they find.
    fn observe(&mut self, entry: &Entry<Q, I>, found: &mut Found);

    /// Returns the names and classes of the properties, in their order.
    fn names(&self) -> Vec<(&'static str, Class)>;

    /// Returns the checker of a property. Panics if no property has this number.
    fn checker(&self, number: usize) -> &dyn Checker<Q, I>;

    /// Returns the same, to be changed.
    fn checker_mut(&mut self, number: usize) -> &mut dyn Checker<Q, I>;

    /// Returns the properties as a list.
    fn into_properties(self: Box<Self>) -> Vec<Property<Q, I>>;
}

#[cold]
#[inline(never)]
fn keep(found: &mut Found, number: usize, witness: Witness) {
    found.push((number, witness));
}

impl<Q, I> CheckerSet<Q, I> for Vec<Property<Q, I>> {
    #[inline]
    fn observe(&mut self, entry: &Entry<Q, I>, found: &mut Found) {
        for (number, property) in self.iter_mut().enumerate() {
            if let Some(witness) = property.checker.observe(entry) {
                keep(found, number, witness);
            }
        }
    }

    fn names(&self) -> Vec<(&'static str, Class)> {
        self.iter().map(|property| (property.name, property.class)).collect()
    }

    fn checker(&self, number: usize) -> &dyn Checker<Q, I> {
        &*self[number].checker
    }

    fn checker_mut(&mut self, number: usize) -> &mut dyn Checker<Q, I> {
        &mut *self[number].checker
    }

    fn into_properties(self: Box<Self>) -> Self {
        *self
    }
}

/// A set with one more checker whose type is known, so that the compiler makes one function of all their checks.
pub struct Chain<S, C> {
    before: S,
    property: (&'static str, Class),
    /// `None` if the property is not checked in this run.
    number: Option<usize>,
    /// Whether its checker is still shown entries: only the first violation of a property is reported.
    is_active: bool,
    checker: C,
}

impl<S, C> Chain<S, C> {
    /// Returns the set with this property after its others, if the property is among those to be `checked`.
    pub fn new<Q, I>(
        before: S,
        checked: &[&str],
        name: &'static str,
        class: Class,
        checker: C,
    ) -> Self
    where
        S: CheckerSet<Q, I>,
        C: Checker<Q, I>,
    {
        let number = checked.contains(&name).then(|| before.names().len());
        Self { before, property: (name, class), number, is_active: number.is_some(), checker }
    }
}

impl<Q, I, S: CheckerSet<Q, I>, C: Checker<Q, I> + 'static> CheckerSet<Q, I> for Chain<S, C> {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Q, I>, found: &mut Found) {
        self.before.observe(entry, found);
        if self.is_active
            && let Some(witness) = self.checker.observe(entry)
            && let Some(number) = self.number
        {
            self.is_active = false;
            keep(found, number, witness);
        }
    }

    fn names(&self) -> Vec<(&'static str, Class)> {
        let mut names = self.before.names();
        names.extend(self.number.map(|_| self.property));
        names
    }

    fn checker(&self, number: usize) -> &dyn Checker<Q, I> {
        if self.number == Some(number) { &self.checker } else { self.before.checker(number) }
    }

    fn checker_mut(&mut self, number: usize) -> &mut dyn Checker<Q, I> {
        if self.number == Some(number) {
            &mut self.checker
        } else {
            self.before.checker_mut(number)
        }
    }

    fn into_properties(self: Box<Self>) -> Vec<Property<Q, I>> {
        let Self { before, property: (name, class), number, checker, .. } = *self;
        let mut properties = Box::new(before).into_properties();
        if number.is_some() {
            properties.push(Property { name, class, checker: Box::new(checker) });
        }
        properties
    }
}
